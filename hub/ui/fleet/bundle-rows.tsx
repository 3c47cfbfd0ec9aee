import type { BundleStages } from "../../../shared/api/status.ts";
import { leadingStage, nextText, splitUpToDate } from "../../../shared/findings/status/stage-text.ts";
import { hubNow } from "../parts/clock.tsx";
import { RolloutsHead } from "../parts/fleet-pause.tsx";
import { Fold } from "../parts/fold.tsx";
import { bundleHref, rolloutHref } from "../parts/links.ts";
import { Stages } from "../parts/stages.tsx";

/** Shows a row for each bundle, with its rollouts in the order in which a version passes them. */
export function BundleRows({ bundles }: { bundles: readonly BundleStages[] }) {
  const { rows, upToDate, summary } = splitUpToDate(bundles);
  return (
    <section aria-labelledby="runs-title">
      <RolloutsHead />
      {rows.length > 0 && <Rows bundles={rows} />}
      {upToDate.length > 0 && (
        <Fold name="up-to-date" class="notices" summary={summary}>
          <Rows bundles={upToDate} />
        </Fold>
      )}
    </section>
  );
}

function Rows({ bundles }: { bundles: readonly BundleStages[] }) {
  return (
    <ul class="bundle-rows">
      {bundles.map((row) => {
        const [{ rollout, version }, all] = [leadingStage(row), row.stages.flat()];
        return (
          <li key={row.bundle}>
            <div>
              <h3>
                <a href={all.length === 1 ? rolloutHref(rollout) : bundleHref(row.bundle)}>
                  {row.bundle} <span class="version">{version}</span>
                </a>
              </h3>
              <p class="quiet">{nextText(all, hubNow())}</p>
            </div>
            <Stages row={row} />
          </li>
        );
      })}
    </ul>
  );
}
