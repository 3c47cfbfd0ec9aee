import type { RunChanges } from "../../../shared/contract/api/rollout.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatValue } from "../../../shared/kubernetes/json-differences.ts";
import { compareVersions, type ObjectChange, type VersionContent } from "../../../shared/mirror/compare-versions.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { readVersion } from "../../../shared/mirror/mirror-version.ts";
import { yamlLines } from "../../../shared/output/yaml-lines.ts";
import { noJournal } from "../../../shared/ports.ts";
import { shortenMessage } from "../../../shared/shorten-message.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { comesAfter } from "../../rollout/facts/lineage.ts";
import { rolloutRecord } from "../../rollout/facts/rollout-record.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { Run } from "../../rollout/model/run.ts";
import { type Snapshot } from "../snapshot.ts";
import { versionAccounts } from "./version-accounts.ts";

const MAX_OBJECTS = 200;
const MAX_FIELDS = 30;
const VALUE_MAX_LENGTH = 200;
const TEXT_MAX_LENGTH = 20_000;

type NamedVersion = Pick<Target, "version" | "digest">;
type ContentChanges = NonNullable<RunChanges["content"]>;

/**
 * Returns the version that a run replaces. That is the version that was stable when the run began,
 * or the reverted one if this run goes back to an older version. Without such a version, it is the
 * previous published one.
 */
export function versionBefore(run: Run, snapshot: Snapshot): NamedVersion | null {
  const { rollout, target, purpose } = run;
  if (purpose.kind === "records") return target;
  const earlier = versionAccounts(snapshot)
    .runsOf(target.bundle)
    .filter((each) => comesAfter(run, each.id) && !keepsVersions(each));
  const candidates =
    purpose.kind === "return" || earlier.length === 0
      ? earlier
      : rolloutRecord({ name: rollout, isDeleted: false }, earlier, []).proven;
  const before = candidates.findLast((each) => each.target.digest !== target.digest);
  if (before !== undefined) return before.target;
  const older = [...(snapshot.bundles.get(target.bundle) ?? [])].flatMap(([version, each]) =>
    each.kind === "accepted" && compareVersionOrder(each.pair, target.pair) < 0 ? [{ ...each, version }] : [],
  );
  return older.toSorted((a, b) => compareVersionOrder(a.pair, b.pair)).at(-1) ?? null;
}

/** `mirror` is the folder of the hub's mirror, or null if the person may not read the content. */
export async function changesBetween(
  bundle: string,
  [before, after]: readonly [NamedVersion | null, NamedVersion],
  snapshot: Snapshot,
  mirror: string | null,
): Promise<RunChanges> {
  const known = { from: before?.version ?? null, images: imageChanges(bundle, before, after, snapshot) };
  if (mirror === null) return { ...known, content: null, missing: "they need a role for all sites" };
  const read = (version: NamedVersion) => readVersion(new MirrorFolder(mirror, noJournal), bundle, version);
  try {
    return { ...known, content: contentChanges(before && (await read(before)), await read(after)), missing: null };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { ...known, content: null, missing: "the hub's mirror has no complete copy of the versions" };
  }
}

function imageChanges(
  bundle: string,
  before: NamedVersion | null,
  after: NamedVersion,
  { bundles }: Snapshot,
): RunChanges["images"] {
  const [old = [], next = []] = [before, after].map((wanted) => {
    const found = bundles.get(bundle)?.get(wanted?.version ?? "");
    return found?.kind === "accepted" && found.digest === wanted?.digest ? found.images : [];
  });
  return { added: next.filter((image) => !old.includes(image)), removed: old.filter((image) => !next.includes(image)) };
}

function contentChanges(before: VersionContent | null, after: VersionContent): ContentChanges {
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
function objectView({ name, action, fields, isSecret, whole }: ObjectChange): ContentChanges["objects"][number] {
  return {
    object: name,
    action,
    fields: fields.slice(0, MAX_FIELDS).map(({ path, before, after }) => ({
      path: jsonPointer(path),
      ...(!isSecret && before !== undefined && { from: formatValue(before, VALUE_MAX_LENGTH) }),
      ...(!isSecret && after !== undefined && { to: formatValue(after, VALUE_MAX_LENGTH) }),
    })),
    ...(!isSecret && whole !== undefined && { text: shortenMessage(yamlLines(whole).join("\n"), TEXT_MAX_LENGTH) }),
    ...(isSecret && { words: "(values are not shown)" }),
    ...(fields.length > MAX_FIELDS && { left: { count: fields.length - MAX_FIELDS } }),
  };
}
