import type { FleetView } from "../../common/contract/fleet.ts";
import { freezeText, isRestored } from "../../common/texts/freeze-text.ts";
import { isLimitedFor } from "../state/person.ts";
import { openFleetVerb, openFreeze } from "./verb-dialog.tsx";

const RESUME_ALL = "Resume all";

/** Maps the command of the button to the words that point at it, if the page shows the button. */
export function resumeButtonName(fleet: FleetView): Map<string, string> {
  return new Map(offersResume(fleet) ? [["fleet resume", `"${RESUME_ALL}"`]] : []);
}

function offersResume(fleet: FleetView): boolean {
  return (fleet.paused != null || isRestored(fleet)) && !isLimitedFor("resume");
}

export function ResumeButton({ fleet }: { fleet: FleetView }) {
  if (!offersResume(fleet)) return null;
  return (
    <button type="button" class="verb small" onClick={() => openFleetVerb("resume")}>
      {RESUME_ALL}
    </button>
  );
}

/** An incident can happen during a freeze, so only a pause without dates hides "Pause all". */
export function PauseButtons({ fleet: { paused, runs } }: { fleet: FleetView }) {
  if (isLimitedFor("pause") || runs.length === 0) return null;
  return (
    <>
      {(paused?.by ?? []).every(({ isFreeze }) => isFreeze) && (
        <button type="button" class="verb small" onClick={() => openFleetVerb("pause")}>
          Pause all
        </button>
      )}
      <button type="button" class="verb small" onClick={() => openFreeze(null)}>
        Plan a freeze
      </button>
    </>
  );
}

/** Shows the freezes that have not begun. */
export function PlannedFreezes({ fleet: { freezes = [] } }: { fleet: FleetView }) {
  const mayResume = !isLimitedFor("resume");
  return (
    <>
      {freezes
        .filter(({ hasBegun }) => !hasBegun)
        .map((freeze) => (
          <div key={freezeText(freeze)} class="planned-freeze">
            <p>
              <b>A freeze is planned</b> {freezeText(freeze)}
            </p>
            {mayResume && (
              <button type="button" class="verb" onClick={() => openFreeze(freeze)}>
                Cancel the freeze
              </button>
            )}
          </div>
        ))}
    </>
  );
}
