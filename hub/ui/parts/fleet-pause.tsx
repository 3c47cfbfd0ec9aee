import type { FleetView } from "../../common/contract/fleet.ts";
import { freezeText, pauseText } from "../../common/texts/freeze-text.ts";
import { isLimitedFor } from "../state/person.ts";
import { TimeAgo } from "./clock.tsx";
import { openFleetVerb, openFreeze } from "./verb-dialog.tsx";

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

/** Shows the current pause of the fleet, and the freezes that have not begun. */
export function FleetPauses({ fleet: { paused, freezes = [] } }: { fleet: FleetView }) {
  const mayResume = !isLimitedFor("resume");
  return (
    <>
      {paused && (
        <div class="fleet-pause">
          <p>
            <b>All rollouts are paused</b> <TimeAgo at={paused.since} /> {pauseText(paused)}
          </p>
          {mayResume && (
            <button type="button" class="verb" onClick={() => openFleetVerb("resume")}>
              Resume all
            </button>
          )}
        </div>
      )}
      {freezes
        .filter(({ hasBegun }) => !hasBegun)
        .map((freeze) => (
          <div key={freezeText(freeze)} class="fleet-pause planned">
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
