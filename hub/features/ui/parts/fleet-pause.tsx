import type { StatusView } from "../../../../shared/contract/api/status.ts";
import { freezeText, unfinishedTexts } from "../../../../shared/texts/freeze-text.ts";
import { cards } from "../state/cards.ts";
import { isLimitedFor, mayResumeFleet, mayUse } from "../state/person.ts";
import { openFleetVerb, openFreeze } from "./verb-dialog.tsx";

export const RESUME_ALL = "Resume all";

/** Shows the buttons that pause and resume all rollouts. */
export function FleetButtons({ status }: { status: StatusView }) {
  return (
    <>
      <ResumeButton status={status} />
      <PauseButtons status={status} />
    </>
  );
}

/** Sites can wait for a resume although no card offers one, for example after an upgrade. */
function ResumeButton({ status }: { status: StatusView }) {
  const isOnCard = cards.value.some(({ steps }) => steps.some(({ run, site }) => (run ?? site) === undefined));
  if (!status.isRestored || isOnCard || !mayResumeFleet()) return null;
  return (
    <button type="button" class="verb small" onClick={() => openFleetVerb("resume")}>
      {RESUME_ALL}
    </button>
  );
}

/** An incident can happen during a freeze, so only a pause without dates hides "Pause all". */
function PauseButtons({ status: { paused, bundles } }: { status: StatusView }) {
  if (!mayUse("pause") || isLimitedFor("pause") || bundles.length === 0) return null;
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
export function PlannedFreezes({ status: { freezes = [], now } }: { status: StatusView }) {
  const mayResume = mayResumeFleet();
  return (
    <>
      {freezes
        .filter(({ hasBegun }) => !hasBegun)
        .map((freeze) => (
          <div key={freezeText(freeze, null)} class="planned-freeze panel">
            <p>
              <b>A freeze is planned</b> {freezeText(freeze, Date.parse(now))}
              {unfinishedTexts(freeze.unfinished).map((text) => (
                <span key={text} class="fix">
                  {text}
                </span>
              ))}
            </p>
            {mayResume && (
              <button type="button" class="verb small" onClick={() => openFreeze(freeze)}>
                Cancel the freeze
              </button>
            )}
          </div>
        ))}
    </>
  );
}
