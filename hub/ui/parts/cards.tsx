import type { FindingView } from "../../common/contract/finding.ts";
import { type Card, cardOf } from "../../common/findings/cards.ts";
import type { Severity, Step } from "../../common/findings/cause.ts";
import { detailOf, siteRowOf } from "../../common/findings/causes.ts";
import { formatCount, type Label, SITE_VERB, VERB } from "../../common/texts/labels.ts";
import { bundleHref, rolloutHref, runHref, siteHref, sitesHref } from "../../common/texts/links.ts";
import { cards as allCards, withExplained } from "../state/cards.ts";
import { fleetView } from "../state/hub-stream.ts";
import { mayResumeFleet, mayUse, mayUseOnRun } from "../state/person.ts";
import { hubNow, TimeAgo } from "./clock.tsx";
import { RESUME_ALL } from "./fleet-pause.tsx";
import { Icon } from "./icon.tsx";
import { WithCode } from "./summary.tsx";
import { openFleetVerb, openRunVerb, openSiteVerb } from "./verb-dialog.tsx";

export const SEVERITY: Readonly<Record<Severity, Pick<Label, "tone" | "icon">>> = {
  critical: { tone: "bad", icon: "cross" },
  error: { tone: "bad", icon: "cross" },
  warning: { tone: "warn", icon: "bang" },
  notice: { tone: "away", icon: "ring" },
  normal: { tone: "away", icon: "dot" },
};

const HUB_SECTION = "/?open=hub#hub";
/** The fleet's page has a section with the details of these causes. */
const SECTIONS: ReadonlyMap<string, string> = new Map([
  ["hub-failure", HUB_SECTION],
  ["hub-warning", HUB_SECTION],
  ["joining", "/#waiting"],
  ["join-conflict", "/#waiting"],
]);
const MAX_SITES = 6;

/** Shows what is wrong, why, where, and what a person can do. */
export function Cards({ cards, hasButtons = true }: { cards: readonly Card[]; hasButtons?: boolean }) {
  if (cards.length === 0) return null;
  return (
    <ul class="cards">
      {cards.map((card) => {
        const buttons = hasButtons ? card.steps.flatMap((step) => buttonOf(step, card) ?? []) : [];
        return (
          <li key={card.key} class={`card tone-${SEVERITY[card.severity].tone}`}>
            <Icon name={SEVERITY[card.severity].icon} />
            <Statement card={card} />
            {card.since !== undefined && <TimeAgo at={card.since} />}
            <Details card={card} />
            {(buttons.length > 0 || card.next !== undefined) && (
              <div class="card-steps">
                {buttons.map(({ text, open }, index) => (
                  <button key={text} type="button" class={index === 0 ? "verb verb-sure" : "verb"} onClick={open}>
                    {text}
                  </button>
                ))}
                <Advice text={card.next} hasButtons={buttons.length > 0 || (!hasButtons && card.steps.length > 0)} />
              </div>
            )}
          </li>
        );
      })}
    </ul>
  );
}

/** Shows one finding on the page of its site. If a card explains it, the next steps are there. */
export function SiteFinding({ finding }: { finding: FindingView }) {
  const { severity } = siteRowOf(finding);
  const now = hubNow();
  const explanation = withExplained(allCards.value).find(({ key }) => key === finding.explainedBy);
  const { next } = cardOf([finding], { explains: [], fleet: { runs: [], rollouts: [] }, now });
  return (
    <li class={`card tone-${SEVERITY[severity].tone}`}>
      <Icon name={SEVERITY[severity].icon} />
      <p class="card-title">
        <b>
          {finding.site}: <WithCode text={detailOf({ ...finding, words: undefined }, now)} />
        </b>
      </p>
      {finding.since !== undefined && <TimeAgo at={finding.since} />}
      <div class="card-details">
        {finding.words !== undefined && (
          <p>
            <WithCode text={finding.words} />
          </p>
        )}
        {explanation === undefined ? <Advice text={next} hasButtons={false} /> : <Statement card={explanation} />}
      </div>
    </li>
  );
}

/** Says what a person can do. Where buttons offer the same, the commands are behind a fold. */
export function Advice({ text, hasButtons }: { text: string | undefined; hasButtons: boolean }) {
  if (text === undefined) return null;
  const advice = (
    <p class="advice">
      <WithCode text={text} />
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

function Statement({ card }: { card: Card }) {
  const href = hrefOf(card);
  return (
    <p class="card-title">
      {href === undefined ? <b>{card.title}</b> : <a href={href}>{card.title}</a>}
      {card.because !== undefined && `, ${card.because}`}
    </p>
  );
}

function Details({ card }: { card: Card }) {
  const { lines, sites, explains } = card;
  if (lines.length + sites.length + explains.length === 0) return null;
  return (
    <div class="card-details">
      {lines.map((line) => (
        <p key={line}>
          <WithCode text={line} />
        </p>
      ))}
      {sites.length > 0 && (
        <p class="card-sites">
          {sites.slice(0, MAX_SITES).map((site) => (
            <a key={site} href={siteHref(site)}>
              {site}
            </a>
          ))}
          {sites.length > MAX_SITES && (
            <a href={sitesHref({ cause: card.cause, bundle: card.bundle })}>
              and {formatCount(sites.length - MAX_SITES, "more site")}
            </a>
          )}
        </p>
      )}
      {explains.map((explained) => (
        <div key={explained.key} class="card-explained">
          <Statement card={explained} />
          <Details card={explained} />
        </div>
      ))}
    </div>
  );
}

/** Leads to the page that says more about the card's subject. */
function hrefOf({ cause, sites, run, rollout, bundle }: Card): string | undefined {
  if (sites.length > 0) return sites.length === 1 ? siteHref(sites.join()) : sitesHref({ cause, bundle });
  if (rollout !== undefined) return run === undefined ? rolloutHref(rollout) : runHref({ rollout, id: run });
  return bundle === undefined ? SECTIONS.get(cause) : bundleHref(bundle);
}

/** Returns null if the hub would refuse this step to the person who is signed in. */
function buttonOf(step: Step, { steps }: Card): { text: string; open(): void } | null {
  if (step.kind === "resume-fleet")
    return mayResumeFleet() ? { text: RESUME_ALL, open: () => openFleetVerb("resume") } : null;
  if (step.kind === "site") {
    const text = `${SITE_VERB[step.verb].title} ${step.site}`;
    return mayUse(step.verb) ? { text, open: () => openSiteVerb(step.site, step.verb) } : null;
  }
  const run = fleetView.value?.runs.find(({ id }) => id === step.run);
  if (run === undefined || !mayUseOnRun(run, step.verb)) return null;
  const hasOtherRuns = steps.some((other) => other.kind === "run" && other.run !== run.id);
  return {
    text: hasOtherRuns ? `${VERB[step.verb]} ${run.rollout}` : VERB[step.verb],
    open: () => openRunVerb(run, step.verb),
  };
}
