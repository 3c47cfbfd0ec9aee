import type { Application } from "../../../shared/contract/api/pages.ts";
import { countStates, stateOf } from "../../../shared/findings/site-state.ts";
import { leadingStage } from "../../../shared/findings/status/stage-text.ts";
import { authoredCommitOf } from "../bundles/authored-commits.ts";
import { bundleList } from "../bundles/bundle-details.ts";
import type { FleetMoment } from "./fleet-moment.ts";

export function applications({ snapshot, sites, overview }: FleetMoment): Application[] {
  const { bundles } = bundleList(snapshot);
  // A rollout file can name a bundle that nobody has published.
  const unpublished = overview.status.bundles
    .filter(({ bundle }) => !bundles.some((each) => each.bundle === bundle))
    .map(({ bundle }) => ({ bundle, newest: null, versions: 0, running: [] }));
  return [...bundles, ...unpublished].map((entry) => {
    const isOwn = ({ bundle = entry.bundle }: { bundle?: string | undefined }): boolean => bundle === entry.bundle;
    const states = sites
      .filter(({ state, bundles: running }) => state !== "retired" && running.some(isOwn))
      .map(({ findings }) => ({ state: stateOf(findings.filter(isOwn), true) }));
    const stages = overview.status.bundles.find(isOwn);
    const version = stages ? leadingStage(stages).version : (entry.newest ?? "");
    return {
      ...entry,
      states: countStates(states).map(([state, count]) => ({ state, count })),
      subject: authoredCommitOf(snapshot, entry.bundle, version)?.subject,
    };
  });
}
