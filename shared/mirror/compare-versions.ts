import { compareVersionOrder, type VersionOrder } from "../contract/documents/schema-types.ts";
import { type Difference, differences } from "../kubernetes/json-differences.ts";
import { formatRef, type JsonObject, type KubeObject, refOf } from "../kubernetes/kube-object.ts";
import { actionOfFile } from "../render/action-jobs.ts";
import { redactSecret } from "../render/encrypted-secret.ts";
import type { NumberedVersion } from "../version-order.ts";
import type { CompleteVersion } from "./deltas.ts";

export type VersionContent = Pick<CompleteVersion, "manifest" | "files">;

export interface ObjectChange {
  name: string;
  action: "create" | "change" | "delete";
  /** The list is empty unless `action` is `change`. */
  fields: Difference[];
  /** This is the object or the patch that the second version adds. */
  whole?: JsonObject | undefined;
  /**
   * Whether the object is a Secret or a patch for a Secret. Encrypted values appear as
   * placeholders.
   */
  isSecret: boolean;
}

/**
 * Keys of a manifest that differ between any two versions, or that repeat what the objects show.
 */
const IGNORED_KEYS: ReadonlySet<string> = new Set([
  "version",
  "epoch",
  "seq",
  "prev",
  "createdAt",
  "files",
  "images",
  "source",
]);

/**
 * Compares the objects of two versions by name. The manifest counts as the object `bundle.json`,
 * and a patch is named after its file. `before` is null for a bundle's first version.
 * `published` gives `floor` and `from` the names of their versions.
 */
export function compareVersions(
  before: VersionContent | null,
  after: VersionContent,
  published: readonly NumberedVersion[] = [],
): { changes: ObjectChange[]; unchanged: number } {
  const [oldObjects, newObjects] = objectsToCompare(before, after, published);
  const names = [...new Set([...oldObjects.keys(), ...newObjects.keys()])].toSorted();
  const changes = names.flatMap((name): ObjectChange[] => {
    const [oldObject, newObject] = [oldObjects.get(name), newObjects.get(name)];
    const isSecret = [oldObject, newObject].some((object) => object?.["kind"] === "Secret");
    if (oldObject === undefined) return [{ name, action: "create", fields: [], whole: newObject, isSecret }];
    if (newObject === undefined) return [{ name, action: "delete", fields: [], isSecret }];
    const fields = differences(oldObject, newObject);
    return fields.length === 0 ? [] : [{ name, action: "change", fields, isSecret }];
  });
  const changed = new Set(changes.map(({ name }) => name));
  return { changes, unchanged: names.filter((name) => name !== "bundle.json" && !changed.has(name)).length };
}

/** A floor such as `previous` or `30d` moves on with the versions, which is no change. */
export function objectsToCompare(
  before: VersionContent | null,
  after: VersionContent,
  published: readonly NumberedVersion[],
): [before: Map<string, JsonObject>, after: Map<string, JsonObject>] {
  const [old, next] = [before === null ? new Map() : objectsByName(before, published), objectsByName(after, published)];
  if (before === null || before.manifest.seq === after.manifest.seq) return [old, next];
  const [first, second] = [before.manifest, after.manifest];
  const hasMovedOn = compareVersionOrder(first.floor, second.floor) * (first.seq - second.seq) >= 0;
  if (hasMovedOn && [first, second].every((manifest) => floorText(manifest, published) !== "this"))
    old.set("bundle.json", { ...old.get("bundle.json"), floor: floorText(second, published) });
  return [old, next];
}

/** Returns the floor as bundle.yaml can name it. */
function floorText(
  { floor, epoch, seq, prev }: VersionContent["manifest"],
  published: readonly NumberedVersion[],
): string {
  if (prev === null || floor[1] === seq - 1) return "previous";
  return floor[0] === epoch && floor[1] === seq ? "this" : orderText(floor, published);
}

function orderText([epoch, seq]: VersionOrder, published: readonly NumberedVersion[]): string {
  const named = published.find(({ pair }) => pair[0] === epoch && pair[1] === seq);
  return named?.version ?? `version number ${seq} of epoch ${epoch}`;
}

export function objectsByName(
  { manifest, files }: VersionContent,
  published: readonly NumberedVersion[],
): Map<string, JsonObject> {
  const readable = {
    ...manifest,
    floor: floorText(manifest, published),
    ...(manifest.from && { from: orderText(manifest.from, published) }),
  };
  const settings = Object.entries(readable).filter(([key]) => !IGNORED_KEYS.has(key));
  const patches = new Set(manifest.overlays?.map(({ patch }) => patch));
  const objects = files.map(({ path, bytes }): [string, JsonObject] => {
    const content = JSON.parse(Buffer.from(bytes).toString()) as KubeObject;
    const object = manifest.secrets?.includes(path) === true ? redactSecret(content, path) : content;
    // A reviewer must see whether a Job runs with the update, or only on request.
    const role = actionOfFile(manifest.actions, path) === undefined ? "" : "action ";
    return [patches.has(path) ? `patch ${path}` : role + formatRef(refOf(object)), object];
  });
  return new Map([["bundle.json", Object.fromEntries(settings) as JsonObject], ...objects]);
}
