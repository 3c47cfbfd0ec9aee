import type { CrashesView } from "../../common/contract/crashes.ts";
import type { HealthCounts, RolloutView } from "../../common/contract/fleet.ts";
import { crashCaveat } from "../../common/texts/crash-items.ts";
import { standingText } from "../../common/texts/labels.ts";
import { describeHealth } from "../../common/texts/site-health.ts";
import { Icon } from "./icon.tsx";

/**
 * People read this line first in an incident. Its colour reflects the health of the sites, and not
 * the state of any rollout.
 */
export function HealthLine({
  health,
  crashes = [],
}: {
  health: HealthCounts;
  crashes: readonly CrashesView[] | undefined;
}) {
  const isBad = health.unhealthy > 0 || health.failed !== undefined;
  const caveat = crashCaveat(health, crashes);
  const [tone, icon] =
    isBad || caveat !== null
      ? ([isBad ? "bad" : "warn", "bang"] as const)
      : health.silent > 0
        ? (["away", "away"] as const)
        : (["good", "check"] as const);
  return (
    <p class={`health tone-${tone}`}>
      <Icon name={icon} />
      {describeHealth(health)}
      {caveat !== null && ` ${caveat}`}
    </p>
  );
}

/** Shows a rollout's stable version and candidate, and how many of its sites run neither. */
export function Standing({ file }: { file: RolloutView | undefined }) {
  const text = file && standingText(file);
  return text ? (
    <p class="quiet standing">
      Rollout {file.name}: {text}
    </p>
  ) : null;
}

/** Renders text between backticks as code. The hub's messages mark commands in this way. */
export function WithCode({ text }: { text: string }) {
  // The punctuation after a command stays with it, so that no line begins with a full stop.
  const parts = text.split(/(`[^`]*`[.,;:]?)/).map((part, index) => {
    if (index % 2 === 0) return part;
    const [, command, punctuation] = part.split("`");
    return (
      <span key={index} class="inline-command">
        <code>{command}</code>
        {punctuation}
      </span>
    );
  });
  return <>{parts}</>;
}
