import type { RolloutView } from "../../../shared/api/fleet.ts";
import { type Label, standingText } from "../../../shared/texts/labels.ts";
import { Icon } from "./icon.tsx";

/** People read this line first in an incident. Screen readers must not announce each new age. */
export function Headline({ sign: { tone, icon, text }, age }: { sign: Label; age?: string | undefined }) {
  return (
    <p class={`health tone-${tone}`}>
      <Icon name={icon} />
      <span>
        {text}{" "}
        {age !== undefined && (
          <span class="health-age" aria-hidden="true">
            {age}
          </span>
        )}
      </span>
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
