import type { Label } from "../../../../shared/texts/labels.ts";
import { withSiteNames } from "../../../../shared/texts/site-words.ts";
import { withLocalTimes } from "../../../../shared/texts/time-text.ts";
import { siteName } from "../state/site-names.ts";
import { hubNow } from "./clock.tsx";
import { Icon } from "./icon.tsx";

/** People read this line first in an incident. Screen readers must not announce each new age. */
export function Headline({ sign: { tone, icon, text }, age }: { sign: Label; age?: string | undefined }) {
  return (
    <p class={`health tone-${tone}`}>
      <Icon name={icon} />
      <span>
        <Prose text={text} />{" "}
        {age !== undefined && (
          <span class="health-age" aria-hidden="true">
            {age}
          </span>
        )}
      </span>
    </p>
  );
}

/** Shows a text of the hub with the names of sites, local times, and its commands as code. */
export function Prose({ text }: { text: string }) {
  // The punctuation after a command stays with it, so that no line begins with a full stop.
  const parts = text.split(/(`[^`]*`[.,;:]?)/).map((part, index) => {
    if (index % 2 === 0) return withSiteNames(withLocalTimes(part, hubNow()), { get: siteName });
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
