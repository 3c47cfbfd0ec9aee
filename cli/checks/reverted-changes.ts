/** This file finds what a version brings back although people have stopped it. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { listFirst } from "../../shared/list-first.ts";
import { keptChanges } from "../../shared/promotion/stopped-changes.ts";
import { takeOutCommand } from "../../shared/texts/source-revert.ts";
import type { Harm } from "../build/harms.ts";
import type { Findings } from "./findings.ts";
import type { Baseline, VersionToCheck } from "./version-to-check.ts";

/** These fields say when and where a version was built, and not what it contains. */
const NO_CONTENT = ["version", "epoch", "seq", "prev", "createdAt", "source", "floor", "from"];

/** A fix may keep most of a stopped version, so one name accepts all that this version keeps. */
export function checkRevertedChanges(version: VersionToCheck): Findings {
  const { after, baseline } = version;
  const { name, version: number } = after.manifest;
  const newestFirst = baseline.stops.toSorted((a, b) => b.stopped.manifest.seq - a.stopped.manifest.seq);
  const keptOf = newestFirst.map((stop) => keptChanges(after, stop, baseline.isStableProven ? baseline.stable : null));
  const ofStops = newestFirst.flatMap((stop, index): Harm[] => {
    const kept = keptOf[index] ?? [];
    // Versions that were reverted together share their changes, and people are asked only once.
    const asked = new Set(keptOf.slice(0, index).flat());
    if (kept.every((change) => asked.has(change))) return [];
    const subject = stop.stopped.manifest.version;
    const what = equalJson(after.manifest, stop.stopped.manifest, NO_CONTENT)
      ? `has the content of ${subject}, which was reverted or aborted`
      : `still has a change of ${subject}, which was reverted or aborted: ${listFirst(kept, 3)}`;
    const message = subject === number ? `${name} ${number} was reverted or aborted` : `${name} ${number} ${what}`;
    return [{ kind: "reverted", subject, parts: kept, message, fix: adviceFor(version, stop) }];
  });
  const ofEarlier = baseline.earlierStops
    .filter((stopped) => equalJson(after.manifest, stopped, NO_CONTENT))
    .map(
      ({ version: subject }): Harm => ({
        kind: "reverted",
        subject,
        message: `${name} ${number} has the content of ${subject}, which was reverted or aborted`,
        fix: removalAdvice(version),
      }),
    );
  return { harms: [...ofStops, ...ofEarlier] };
}

/**
 * `skerry revert` fits only while `main` has the stopped version's changes. That is so if the
 * rollout file still names the version, or if this version lacks nothing of it.
 */
function adviceFor(version: VersionToCheck, { stopped, good }: Baseline["stops"][number]): string {
  const { after, baseline, folder } = version;
  const base = baseline.stable === null || isStopped(baseline, baseline.stable) ? good : baseline.stable;
  // A later version has completed since, so the change has left `main` before.
  if (folder === null || base.manifest.seq > stopped.manifest.seq) return removalAdvice(version);
  const whole = { stopped, good: base };
  const hasAll = keptChanges(after, whole).length === keptChanges(stopped, whole).length;
  if (!hasAll && (baseline.named === null || !isStopped(baseline, baseline.named)))
    return `accept the change if it was harmless, and was only reverted together with others. Otherwise ${removalAdvice(version)}`;
  // The command would also revert a later version that nobody has stopped.
  const { named } = baseline;
  if (named !== null && named.manifest.seq > base.manifest.seq && !isStopped(baseline, named))
    return removalAdvice(version);
  return `take it out of main with ${takeOutCommand({ bundle: after.manifest.name, to: base.manifest.version })}`;
}

function isStopped({ stops }: Baseline, { manifest }: VersionToCheck["after"]): boolean {
  return stops.some(({ stopped }) => stopped.manifest.version === manifest.version);
}

function removalAdvice({ folder }: VersionToCheck): string {
  return folder === null ? "name a version without that change" : `take that change out of ${folder.path}`;
}
