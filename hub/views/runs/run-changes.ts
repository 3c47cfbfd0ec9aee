import type { RunChanges } from "../../../shared/api/rollout.ts";
import { compareVersionOrder } from "../../../shared/documents/schema-types.ts";
import { jsonPointer } from "../../../shared/documents/validate.ts";
import { formatValue } from "../../../shared/kubernetes/json-differences.ts";
import { compareVersions, type ObjectChange, type VersionContent } from "../../../shared/mirror/compare-versions.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import type { Run } from "../../rollout/model/run.ts";
import { runNumber } from "../../rollout/model/run-id.ts";
import { allRuns, type Snapshot } from "../snapshot.ts";

const MAX_OBJECTS = 200;
const MAX_FIELDS = 30;
const VALUE_MAX_LENGTH = 200;

export type NamedVersion = Pick<Target, "version" | "digest">;
type ContentChanges = NonNullable<RunChanges["content"]>;

/**
 * Returns the version that a run replaces. That is the version of the last earlier run that
 * completed and was not reverted, or of the last earlier run if this run goes back to an older
 * version. Without such a run, it is the previous published version.
 */
export function versionBefore({ id, rollout, target, purpose }: Run, snapshot: Snapshot): NamedVersion | null {
  if (purpose.kind === "records") return target;
  const earlier = allRuns(snapshot).findLast((run) => {
    const { completed, reverted } = run.milestones ?? {};
    const isOther = run.target.bundle === target.bundle && run.target.digest !== target.digest;
    const hasStayed = completed !== undefined && reverted === undefined;
    return (
      run.rollout === rollout &&
      runNumber(run.id) < runNumber(id) &&
      isOther &&
      (purpose.kind === "return" || hasStayed)
    );
  });
  if (earlier !== undefined) return earlier.target;
  const older = [...(snapshot.bundles.get(target.bundle) ?? [])].flatMap(([version, each]) =>
    each.kind === "accepted" && compareVersionOrder(each.pair, target.pair) < 0 ? [{ ...each, version }] : [],
  );
  return older.toSorted((a, b) => compareVersionOrder(a.pair, b.pair)).at(-1) ?? null;
}

export function imageChanges(before: NamedVersion | null, after: Target, { bundles }: Snapshot): RunChanges["images"] {
  const [old = [], next = []] = [before, after].map((wanted) => {
    const found = bundles.get(after.bundle)?.get(wanted?.version ?? "");
    return found?.kind === "accepted" && found.digest === wanted?.digest ? found.images : [];
  });
  return { added: next.filter((image) => !old.includes(image)), removed: old.filter((image) => !next.includes(image)) };
}

export function contentChanges(before: VersionContent | null, after: VersionContent): ContentChanges {
  const { changes, unchanged } = compareVersions(before, after);
  const objects = changes.filter(({ name }) => before !== null || name !== "bundle.json");
  // Deletions come first, so that shortening a long list does not hide them.
  const ordered = objects.toSorted((a, b) => Number(b.action === "delete") - Number(a.action === "delete"));
  return {
    objects: ordered.slice(0, MAX_OBJECTS).map(objectView),
    unchanged,
    ...(objects.length > MAX_OBJECTS && { left: { count: objects.length - MAX_OBJECTS } }),
  };
}

/** A Secret may also contain values that are not encrypted, so none of its values is shown. */
function objectView({ name, action, fields, isSecret }: ObjectChange): ContentChanges["objects"][number] {
  return {
    object: name,
    action,
    fields: fields.slice(0, MAX_FIELDS).map(({ path, before, after }) => ({
      path: jsonPointer(path),
      ...(!isSecret && before !== undefined && { from: formatValue(before, VALUE_MAX_LENGTH) }),
      ...(!isSecret && after !== undefined && { to: formatValue(after, VALUE_MAX_LENGTH) }),
    })),
    ...(isSecret && fields.length > 0 && { words: "(values are not shown)" }),
    ...(fields.length > MAX_FIELDS && { left: { count: fields.length - MAX_FIELDS } }),
  };
}
