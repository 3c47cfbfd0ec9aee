import type { BundleStages, StatusView } from "../../../../shared/contract/api/status.ts";
import { bundleHref, rolloutHref } from "../../../../shared/findings/status/links.ts";
import { leadingStage, nextText, splitUpToDate, waitingTexts } from "../../../../shared/findings/status/stage-text.ts";
import { hubNow } from "../parts/clock.tsx";
import { PlannedFreezes } from "../parts/fleet-pause.tsx";
import { Section } from "../parts/section.tsx";
import { Stages } from "../parts/stages.tsx";

/** Shows a row for each bundle, with its rollouts in the order in which a version passes them. */
export function BundleRows({ status }: { status: StatusView }) {
  const { rows, upToDate, summary } = splitUpToDate(status.bundles);
  return (
    <Section id="rollouts" title="Rollouts" tools={upToDate.length > 0 && <a href="/applications">{summary}</a>}>
      <PlannedFreezes status={status} />
      {rows.length > 0 ? (
        <Rows bundles={rows} />
      ) : (
        <p class="empty-state">
          {upToDate.length > 0
            ? "No rollout is under way."
            : "No runs yet. To start one, change the version in a rollout file of the fleet repository."}
        </p>
      )}
    </Section>
  );
}

function Rows({ bundles }: { bundles: readonly BundleStages[] }) {
  return (
    <ul class="bundle-rows panel rows">
      {bundles.map((row) => {
        const [{ rollout, version, change }, all] = [leadingStage(row), row.stages.flat()];
        return (
          <li key={row.bundle}>
            <div>
              <h3>
                <a href={all.length === 1 ? rolloutHref(rollout) : bundleHref(row.bundle)}>
                  {row.bundle} <span class="version">{version}</span>
                </a>
              </h3>
              {change !== undefined && <p class="detail">{change}</p>}
              <p class="detail">{nextText(all, hubNow())}</p>
              {waitingTexts(row).map((text) => (
                <p key={text} class="detail">
                  {text}
                </p>
              ))}
            </div>
            <Stages row={row} />
          </li>
        );
      })}
    </ul>
  );
}
