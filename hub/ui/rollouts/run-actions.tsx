import type { Verb } from "../../../shared/run-verbs.ts";
import type { RunView } from "../../common/contract/fleet.ts";
import { VERB } from "../../common/texts/labels.ts";
import { Fold } from "../parts/fold.tsx";
import { openRunVerb } from "../parts/verb-dialog.tsx";

/** These verbs are offered first, and in this order, if the version has failed. */
const STOPPING: readonly Verb[] = ["revert", "abort"];

/** Shows a button for each allowed verb, and says why the other verbs are not allowed. */
export function RunActions({ run }: { run: RunView }) {
  const first = hasFailed(run) ? STOPPING.filter((verb) => run.verbs.includes(verb)) : [];
  const others = run.verbs.filter((verb) => !first.includes(verb));
  const button = (verb: Verb, look: string) => (
    <button key={verb} type="button" class={`verb ${look}`} onClick={() => openRunVerb(run, verb)}>
      {verb === "pause" && run.phase === "paused" ? "Keep paused" : VERB[verb]}
    </button>
  );
  return (
    <>
      {run.verbs.length > 0 && (
        <div class="verbs">
          {first.map((verb) => button(verb, verb === "revert" ? "verb-first" : "verb-abort"))}
          {first.length === 0 && others.map((verb) => button(verb, `verb-${verb}`))}
          {first.length > 0 && others.length > 0 && (
            <span class="verbs verbs-other">
              <span class="quiet">To go on with this version:</span>
              {others.toReversed().map((verb) => button(verb, "small"))}
            </span>
          )}
        </div>
      )}
      {run.notNow.length > 0 && (
        <Fold name="not-now" class="not-now" summary="Not possible now">
          <ul>
            {run.notNow.map(({ verb, why }) => (
              <li key={verb}>
                <b>{VERB[verb]}</b>: {why}
              </li>
            ))}
          </ul>
        </Fold>
      )}
    </>
  );
}

/** Whether failures have paused the run, or the run is being reverted or has been reverted. */
function hasFailed({ because }: RunView): boolean {
  if (because.kind === "reverting" || because.kind === "reverted") return true;
  return because.kind === "paused" && ["failures", "cannotPass", "notReady"].includes(because.why.kind);
}
