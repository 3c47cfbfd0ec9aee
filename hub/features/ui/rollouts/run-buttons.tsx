import type { RolloutView, RunView } from "../../../../shared/contract/api/fleet.ts";
import type { RunPage } from "../../../../shared/contract/api/pages.ts";
import type { Verb } from "../../../../shared/run-verbs.ts";
import { hasFailed, VERB } from "../../../../shared/texts/labels.ts";
import { resumesLateSites, verbEffect } from "../../../../shared/texts/verb-effect.ts";
import { verdictOf } from "../../../../shared/texts/verdict.ts";
import { Fold } from "../parts/fold.tsx";
import { Prose } from "../parts/summary.tsx";
import { openRecordsOnly, openRevert, openRunVerb, RECORDS_ONLY } from "../parts/verb-dialog.tsx";
import { cards } from "../state/cards.ts";
import { mayUse, mayUseOnRun } from "../state/person.ts";

interface Props {
  run: RunView;
  /** This is undefined unless the run is the newest one of its rollout. */
  file: RolloutView | undefined;
}

/** Shows buttons for the usual next steps. The other verbs are folded away. */
export function RunButtons({ page, canRevertBundle }: { page: RunPage; canRevertBundle: boolean }) {
  const [run, file] = [page.run, page.isNewest ? page.file : undefined];
  const usual = usualVerbs(run).filter((verb) => mayUseOnRun(run, verb));
  const others = run.verbs.filter((verb) => !usual.includes(verb) && mayUseOnRun(run, verb));
  const button = (verb: Verb, look: string) => (
    <button key={verb} type="button" class={`verb ${look}`} onClick={() => openRunVerb(page, verb)}>
      {buttonText(run, verb)}
    </button>
  );
  return (
    <>
      <div class="verbs">
        {usual.map((verb) => button(verb, verb === usual[0] && hasFailed(run) ? "verb-sure" : `verb-${verb}`))}
        {page.isNewest && run.keepsContent && canRevertBundle && mayUse("revert") && (
          <button type="button" class="verb verb-revert" onClick={() => openRevert(run)}>
            {VERB.revert}
          </button>
        )}
        {offersRecords({ run, file }) && mayUse("start") && (
          <button type="button" class="verb" onClick={() => openRecordsOnly(run)}>
            {RECORDS_ONLY}
          </button>
        )}
      </div>
      {others.length + run.notNow.length > 0 && (
        <Fold name="actions" class="more-actions" summary="More actions">
          <ul>
            {others.map((verb) => (
              <li key={verb}>
                {button(verb, `small verb-${verb}`)}{" "}
                <span>
                  <Prose text={verbEffect(run, verb)} />
                </span>
              </li>
            ))}
            {run.notNow.map(({ verb, why }) => (
              <li key={verb} class="quiet">
                <b>{VERB[verb]}</b>{" "}
                <span>
                  Not possible now: <Prose text={why} />
                </span>
              </li>
            ))}
          </ul>
        </Fold>
      )}
    </>
  );
}

/** The steps of the run's cards come first, so that each page offers the same safe step first. */
function usualVerbs(run: RunView): Verb[] {
  const ofCards = cards.value
    .flatMap(({ steps }) => steps)
    .flatMap((step) => (step.run?.id === run.id ? (step.verb as Verb) : []));
  const others: Verb[] = verdictOf(run).hasFailed
    ? ["revert", "retry", "start"]
    : ["approve", run.phase === "paused" ? "resume" : "pause", "retry", "revert", "start"];
  if (resumesLateSites(run)) others.unshift("resume");
  return [...new Set([...ofCards, ...others])].filter((verb) => run.verbs.includes(verb));
}

function offersRecords({ run, file }: Props): boolean {
  const mayStart = run.verbs.includes("start");
  if (file?.isStopped === true) return mayStart || (run.phase === "planned" && run.recordsOnly !== true);
  return mayStart && run.olderValues !== undefined;
}

function buttonText({ phase, keepsContent }: RunView, verb: Verb): string {
  if (verb === "revert" && keepsContent) return "Undo these values";
  return verb === "pause" && phase === "paused" ? "Keep paused" : VERB[verb];
}
