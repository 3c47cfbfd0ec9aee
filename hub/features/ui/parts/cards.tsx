import type { FindingView } from "../../../../shared/contract/api/finding.ts";
import type { Statement, StatusEntry } from "../../../../shared/contract/api/status.ts";
import { cardOf } from "../../../../shared/findings/cards.ts";
import type { Severity } from "../../../../shared/findings/cause.ts";
import { needsPerson } from "../../../../shared/findings/cause.ts";
import { detailOf } from "../../../../shared/findings/causes.ts";
import { shownSeverity } from "../../../../shared/findings/site-state.ts";
import { ageText } from "../../../../shared/findings/status/entry.ts";
import { entryHref, listHref } from "../../../../shared/findings/status/links.ts";
import type { SiteVerb, Verb } from "../../../../shared/run-verbs.ts";
import { type Label, SITE_VERB, VERB } from "../../../../shared/texts/labels.ts";
import { knownText } from "../../../../shared/texts/past-text.ts";
import { withSitesCounted } from "../../../../shared/texts/site-words.ts";
import { cards as allCards, withExplained } from "../state/cards.ts";
import { mayResumeFleet, mayUse, me } from "../state/person.ts";
import { siteName, siteNames } from "../state/site-names.ts";
import { Counting, hubNow, TimeAgo } from "./clock.tsx";
import { RESUME_ALL } from "./fleet-pause.tsx";
import { Icon } from "./icon.tsx";
import type { Trouble } from "./known-form.tsx";
import { knownOfCard } from "./known-form.tsx";
import { SiteChips } from "./site-link.tsx";
import { Prose } from "./summary.tsx";
import { openFleetVerb, openKnown, openSiteVerb, openStep } from "./verb-dialog.tsx";

export const SEVERITY: Readonly<Record<Severity, Pick<Label, "tone" | "icon">>> = {
  critical: { tone: "bad", icon: "cross" },
  error: { tone: "bad", icon: "cross" },
  warning: { tone: "warn", icon: "bang" },
  notice: { tone: "away", icon: "ring" },
  normal: { tone: "away", icon: "dot" },
};

const MAX_OLDER_NAMES = 3;

/** Shows what is wrong, why, where, and what a person can do. */
export function Cards({ cards, hasButtons = true }: { cards: readonly StatusEntry[]; hasButtons?: boolean }) {
  if (cards.length === 0) return null;
  return (
    <ul class="cards panel rows">
      {cards.map((card) => (
        <li key={card.key} class={`card tone-${SEVERITY[card.severity].tone}`}>
          <Icon name={SEVERITY[card.severity].icon} />
          <Title card={card} />
          <Age card={card} />
          <Details card={card} explains={card.explains} />
          <Steps card={card} hasButtons={hasButtons} />
        </li>
      ))}
    </ul>
  );
}

/** Shows a line for each group of sites with old or known trouble. A click opens its details. */
export function OlderCards({ cards }: { cards: readonly StatusEntry[] }) {
  return (
    <ul class="older panel rows">
      {cards.map((card) => (
        <li key={card.key}>
          <details>
            <summary class={`tone-${SEVERITY[card.severity].tone}`}>
              <Icon name={SEVERITY[card.severity].icon} />
              <span>
                <Prose text={card.title} />
                {card.sites.count <= MAX_OLDER_NAMES && <b>: {card.sites.first.map(siteName).join(", ")}</b>}{" "}
                {card.known && <span class="badge tone-none">known</span>}
              </span>
              <Age card={card} />
            </summary>
            <Known mark={card.known} />
            <Details card={card} explains={card.explains} />
            <Steps card={card} hasButtons />
          </details>
        </li>
      ))}
    </ul>
  );
}

function Steps({ card, hasButtons }: { card: StatusEntry; hasButtons: boolean }) {
  const buttons = hasButtons ? card.steps.flatMap((step) => buttonOf(step, card) ?? []) : [];
  const trouble = hasButtons && mayUse("mark-known") ? knownOfCard(card) : null;
  return (
    <div class="card-steps">
      {buttons.map(({ text, open }, index) => (
        <button key={text} type="button" class={index === 0 ? "verb small verb-sure" : "verb small"} onClick={open}>
          {text}
        </button>
      ))}
      {trouble !== null && <KnownButton trouble={trouble} />}
      <Advice text={card.next} hasButtons={buttons.length > 0 || (!hasButtons && card.steps.length > 0)} />
    </div>
  );
}

export function KnownButton({ trouble }: { trouble: Trouble }) {
  if (!mayUse("mark-known")) return null;
  return (
    <button type="button" class="verb small" onClick={() => openKnown(trouble)}>
      {trouble.isKnown ? "Remove the mark" : "Mark as known"}
    </button>
  );
}

export function Known({ mark }: { mark: StatusEntry["known"] }) {
  return mark === undefined ? null : <p>This is {knownText(mark, hubNow())}</p>;
}

function Age({ card }: { card: StatusEntry }) {
  if ((card.began ?? card.older) === undefined) return null;
  return (
    <span class="card-age" title={card.began?.first}>
      <Counting text={(now) => ageText(card, now)} />
    </span>
  );
}

/** Shows one finding on the page of its site. If a card explains it, the next steps are there. */
export function SiteFinding({ finding }: { finding: FindingView }) {
  const { site = "", cause, bundle, known } = finding;
  const severity = known ? "notice" : shownSeverity(finding);
  const now = hubNow();
  const explanation = withExplained(allCards.value).find(({ key }) => key === finding.explainedBy);
  const { next } = cardOf([finding], { explains: [], fleet: { runs: [], rollouts: [] }, now });
  return (
    <li class={`card tone-${SEVERITY[severity].tone}`}>
      <Icon name={SEVERITY[severity].icon} />
      <p class="card-title">
        <b>
          {siteName(site)}: <Prose text={detailOf({ ...finding, words: undefined }, now)} />
        </b>
      </p>
      {finding.since !== undefined && <TimeAgo at={finding.since} />}
      <div class="card-details">
        {finding.words !== undefined && (
          <p>
            <Prose text={finding.words} />
          </p>
        )}
        {explanation === undefined ? <Advice text={next} hasButtons={false} /> : <Title card={explanation} />}
        <Known mark={known} />
      </div>
      <div class="card-steps">
        {(known || cause === "offline" || needsPerson({ severity })) && (
          <KnownButton trouble={{ sites: [site], cause, bundle, isKnown: known !== undefined }} />
        )}
      </div>
    </li>
  );
}

/** Says what a person can do. Where buttons offer the same, the commands are behind a fold. */
export function Advice({ text, hasButtons }: { text: string | undefined; hasButtons: boolean }) {
  if (text === undefined) return null;
  const advice = (
    <p class="advice">
      <Prose text={text} />
    </p>
  );
  if (!hasButtons || !text.includes("`")) return advice;
  return (
    <details class="commands">
      <summary>Advice and commands</summary>
      {advice}
    </details>
  );
}

function Title({ card }: { card: Statement }) {
  const href = entryHref(card);
  const title = <Prose text={card.title} />;
  return (
    <p class="card-title">
      {href === undefined ? <b>{title}</b> : <a href={href}>{title}</a>}
      {card.because !== undefined && <Prose text={`, ${card.because}`} />}
    </p>
  );
}

function Details({ card, explains = [] }: { card: Statement; explains?: readonly Statement[] }) {
  const { lines, sites } = card;
  if (lines.length + sites.count + explains.length === 0) return null;
  return (
    <div class="card-details">
      {lines.map((line) => (
        <p key={line}>
          <Prose text={withSitesCounted(line, siteNames.value)} />
        </p>
      ))}
      {sites.count > 0 && <SiteChips {...sites} href={listHref(card)} />}
      {explains.map((explained, index) => (
        <div key={index} class="card-explained">
          <Title card={explained} />
          <Details card={explained} />
        </div>
      ))}
    </div>
  );
}

/** Returns null if the hub would refuse this step to the person who is signed in. */
function buttonOf(step: StatusEntry["steps"][number], { steps }: StatusEntry): { text: string; open(): void } | null {
  const { run, site, notBy, approvedBy = [] } = step;
  if (site !== undefined) {
    const verb = step.verb as SiteVerb;
    return mayUse(verb)
      ? { text: `${SITE_VERB[verb].title} ${siteName(site)}`, open: () => openSiteVerb([site], verb) }
      : null;
  }
  if (run === undefined) return mayResumeFleet() ? { text: RESUME_ALL, open: () => openFleetVerb("resume") } : null;
  const verb = step.verb as Verb;
  if (!mayUse(verb) || [notBy, ...approvedBy].includes(me.value?.name ?? "")) return null;
  const hasOtherRuns = verb !== "revert" && steps.some((other) => other.run !== undefined && other.run.id !== run.id);
  return {
    text: hasOtherRuns ? `${VERB[verb]} ${run.rollout}` : VERB[verb],
    open: () => void openStep(run, verb),
  };
}
