import type { HealthCounts, RunView } from "../../common/contract/fleet.ts";
import { describeHealth } from "../../common/texts/site-health.ts";
import { Icon } from "./icon.tsx";

/** The first line in an incident. Its colour is that of the sites, and not that of any rollout. */
export function HealthLine({ health }: { health: HealthCounts }) {
  const [tone, icon] =
    health.unhealthy > 0
      ? (["bad", "bang"] as const)
      : health.silent > 0
        ? (["away", "away"] as const)
        : (["good", "check"] as const);
  return (
    <p class={`health tone-${tone}`}>
      <Icon name={icon} />
      {describeHealth(health)}
    </p>
  );
}

/** What a person can do next about a run; nothing if it needs nobody. */
export function NextStep({ next }: Pick<RunView, "next"> | { next: undefined }) {
  return next === undefined ? null : (
    <p class="next-step">
      <WithCode text={next} />
    </p>
  );
}

/** The hub's texts put commands between backticks, as the command line prints them. */
export function WithCode({ text }: { text: string }) {
  return <>{text.split("`").map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}</>;
}
