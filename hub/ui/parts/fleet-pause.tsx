import type { FleetView } from "../../common/contract/fleet.ts";
import { freezeText, isRestored } from "../../common/texts/freeze-text.ts";
import { cards } from "../state/cards.ts";
import { isLimitedFor, mayResumeFleet, mayUse } from "../state/person.ts";
import { openFleetVerb, openFreeze } from "./verb-dialog.tsx";

export const RESUME_ALL = "Resume all";

/** Sites can wait for a resume although no card offers one, for example after an upgrade. */
export function ResumeButton({ fleet }: { fleet: FleetView }) {
  const isOnCard = cards.value.some(({ steps }) => steps.some(({ kind }) => kind === "resume-fleet"));
  if (!isRestored(fleet) || isOnCard || !mayResumeFleet()) return null;
  return (
    <button type="button" class="verb small" onClick={() => openFleetVerb("resume")}>
      {RESUME_ALL}
    </button>
  );
}

/** An incident can happen during a freeze, so only a pause without dates hides "Pause all". */
export function PauseButtons({ fleet: { paused, runs } }: { fleet: FleetView }) {
  if (!mayUse("pause") || isLimitedFor("pause") || runs.length === 0) return null;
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
export function PlannedFreezes({ fleet: { freezes = [], now } }: { fleet: FleetView }) {
  const mayResume = mayResumeFleet();
  return (
    <>
      {freezes
        .filter(({ hasBegun }) => !hasBegun)
        .map((freeze) => (
          <div key={freezeText(freeze, null)} class="planned-freeze">
            <p>
              <b>A freeze is planned</b> {freezeText(freeze, Date.parse(now))}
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
