import type { Verb } from "../../../shared/run-verbs.ts";
import type { RolloutView, RunView } from "../../common/contract/fleet.ts";
import { VERB } from "../../common/texts/labels.ts";
import { resumesLateSites, verbEffect } from "../../common/texts/verb-effect.ts";
import { verdictOf } from "../../common/texts/verdict.ts";
import { Fold } from "../parts/fold.tsx";
import { openRecordsOnly, openRunVerb, RECORDS_ONLY } from "../parts/verb-dialog.tsx";

const MORE = "More actions";

interface Props {
  run: RunView;
  /** This is undefined unless the run is the newest one of its rollout. */
  file: RolloutView | undefined;
}

/** Shows buttons for the usual next steps. The other verbs are folded away. */
export function RunButtons({ run, file }: Props) {
  const usual = usualVerbs(run);
  const others = run.verbs.filter((verb) => !usual.includes(verb));
  const button = (verb: Verb, look: string) => (
    <button key={verb} type="button" class={`verb ${look}`} onClick={() => openRunVerb(run, verb)}>
      {buttonText(run, verb)}
    </button>
  );
  return (
    <>
      <div class="verbs">
        {usual.map((verb) =>
          button(verb, verb === "revert" && verdictOf(run).hasFailed ? "verb-first" : `verb-${verb}`),
        )}
        {offersRecords({ run, file }) && (
          <button type="button" class="verb" onClick={() => openRecordsOnly(run)}>
            {RECORDS_ONLY}
          </button>
        )}
      </div>
      {others.length + run.notNow.length > 0 && (
        <Fold name="actions" class="more-actions" summary={MORE}>
          <ul>
            {others.map((verb) => (
              <li key={verb}>
                {button(verb, `small verb-${verb}`)} {verbEffect(run, verb)}
              </li>
            ))}
            {run.notNow.map(({ verb, why }) => (
              <li key={verb} class="quiet">
                <b>{VERB[verb]}</b> Not possible now: {why}
              </li>
            ))}
          </ul>
        </Fold>
      )}
    </>
  );
}

/** Maps each command that has a button on the run's page to the words that point at the button. */
export function buttonNames({ run, file }: Props): Map<string, string> {
  const usual = usualVerbs(run);
  const names = new Map<string, string>();
  for (const verb of run.verbs) {
    const place = usual.includes(verb) ? "" : ` under "${MORE}"`;
    names.set(`rollout ${verb} ${run.rollout}`, `"${buttonText(run, verb)}"${place}`);
  }
  if (offersRecords({ run, file })) names.set(`rollout start ${run.rollout} --records-only`, `"${RECORDS_ONLY}"`);
  return names;
}

function usualVerbs(run: RunView): Verb[] {
  const wanted: Verb[] = verdictOf(run).hasFailed
    ? ["revert", "retry", "start"]
    : ["approve", run.phase === "paused" ? "resume" : "pause", "retry", "revert", "start"];
  if (resumesLateSites(run)) wanted.unshift("resume");
  else if (run.crashes !== undefined && !wanted.includes("resume")) wanted.push("resume");
  return wanted.filter((verb) => run.verbs.includes(verb));
}

function offersRecords({ run, file }: Props): boolean {
  const mayStart = run.verbs.includes("start");
  if (file?.isStopped === true) return mayStart || (run.phase === "planned" && run.recordsOnly !== true);
  return mayStart && run.olderValues !== undefined;
}

function buttonText({ phase }: RunView, verb: Verb): string {
  return verb === "pause" && phase === "paused" ? "Keep paused" : VERB[verb];
}
