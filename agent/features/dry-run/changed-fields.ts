import { equalJson, stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import type { FieldChange } from "../../../shared/contract/messages/diff.ts";
import {
  FIELD_MANAGER,
  isJsonObject,
  isSecret,
  type Json,
  type KubeObject,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import {
  appliedFields,
  type FieldPath,
  fieldsAt,
  isOurApply,
  leafPaths,
  managedFieldsEntries,
  matchesLiveItem,
  union,
} from "../../../shared/kubernetes/managed-fields.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import type { Ownership } from "../../kube/kube.ts";
import { formatValue, redactValue } from "./redact.ts";

/** `shown` is the object as a diff shows it, with `${NAME}` in place of the site's own values. */
export interface DisplayedObject {
  object: KubeObject;
  shown: KubeObject;
}

export interface ObjectVersions {
  live: KubeObject;
  /** The answer to the dry run. */
  answer: KubeObject;
  desired: DisplayedObject;
  /** The object in the running version, or null if that version does not have it. */
  running: DisplayedObject | null;
  /**
   * The ownership that a real apply would take first. The dry run does not show which fields are
   * removed as a result.
   */
  takenOver: Pick<Ownership, "managedFields"> | null;
  /**
   * The desired object as the server would create it, with the defaults of removed fields.
   */
  defaults?: KubeObject;
}

/**
 * Returns only changes of fields that the agent owns. Fields of other managers, and the server's
 * defaults, differ from site to site.
 */
export function changedFields(versions: ObjectVersions): FieldChange[] {
  const { live, answer, takenOver } = versions;
  const entries = managedFieldsEntries(takenOver === null ? live : withManagedFields(live, takenOver));
  const applied = appliedFields(answer, FIELD_MANAGER) ?? {};
  const owned = union(entries.find(isOurApply)?.fields ?? {}, applied);
  const owners = [applied, ...entries.filter((entry) => !isOurApply(entry)).map(({ fields }) => fields)];
  const isRemoved = (path: FieldPath) =>
    takenOver !== null && owners.every((fields) => fieldsAt(fields, path) === undefined);
  const sortKey = (path: FieldPath) => path.join("\0");
  return leafPaths(owned)
    .toSorted((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
    .flatMap((path) => changeAt(path, versions, isRemoved(path)) ?? []);
}

function changeAt(
  fieldPath: FieldPath,
  { live, answer, desired, running, defaults }: ObjectVersions,
  isRemoved: boolean,
): FieldChange | null {
  const before = valueAt(live, fieldPath);
  const after = isRemoved ? undefined : valueAt(answer, fieldPath);
  if (isSame(before, after) || (isRemoved && isSame(before, valueAt(defaults, fieldPath)))) return null;
  const path = fieldPath.map(formatKey).join("");
  const shown = valueAt(desired.shown, fieldPath);
  if (isSecret(refOf(answer))) {
    const to = shown === undefined ? "hidden" : redactValue(path, "bundle", shown);
    return {
      path,
      ...(before !== undefined && { from: redactValue(path, "live", before) }),
      ...(after !== undefined && { to }),
    };
  }
  const isOurs = before !== undefined && isSame(before, valueAt(running?.object, fieldPath));
  const shownBefore = isOurs ? valueAt(running?.shown, fieldPath) : undefined;
  const hasSiteValue = shown !== undefined && !isSame(shown, valueAt(desired.object, fieldPath));
  const from = before === undefined ? undefined : formatValue(shownBefore ?? before);
  const to = after === undefined ? undefined : formatValue(hasSiteValue ? shown : after);
  // Only the site's own value changes. Both sides would show the same placeholder, so the real
  // values are shown.
  if (from === to && before !== undefined && after !== undefined)
    return { path, from: formatValue(before), to: formatValue(after) };
  return { path, ...(from !== undefined && { from }), ...(to !== undefined && { to }) };
}

/** Lists all fields as the bundle declares them, for an object that is new or was not checked. */
export function declaredFields({ shown: object }: Pick<DisplayedObject, "shown">): FieldChange[] {
  const secret = isSecret(object);
  const fields: FieldChange[] = [];
  const walk = (value: Json, path: string): void => {
    const members = typeof value === "object" && value !== null ? Object.entries(value) : [];
    if (members.length > 0) {
      for (const [key, member] of members) walk(member, `${path}${jsonPointer([key])}`);
    } else if (!OMITTED.has(path)) {
      fields.push({ path, to: secret ? redactValue(path, "bundle", value) : formatValue(value) });
    }
  };
  walk(object, "");
  return fields.toSorted((a, b) => (a.path < b.path ? -1 : 1));
}

/**
 * These fields are part of the object's name in the diff, or are the same in every object of a
 * bundle.
 */
const OMITTED = new Set([
  "/apiVersion",
  "/kind",
  "/metadata/name",
  "/metadata/namespace",
  `/metadata/labels${jsonPointer([BUNDLE_LABEL])}`,
]);

function isSame(a: Json | undefined, b: Json | undefined): boolean {
  return a === undefined || b === undefined ? a === b : equalJson(a, b);
}

function valueAt(object: KubeObject | undefined, path: FieldPath): Json | undefined {
  return path.reduce<Json | undefined>((value, key) => {
    if (Array.isArray(value)) return value.find((item, index) => matchesLiveItem(key, item, index));
    const name = key.slice(2);
    return key.startsWith("f:") && isJsonObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
  }, object);
}

export function withManagedFields(object: KubeObject, { managedFields }: Pick<Ownership, "managedFields">): KubeObject {
  return { ...object, metadata: { ...object.metadata, managedFields: [...managedFields] } };
}

function formatKey(key: string): string {
  const rest = key.slice(2);
  if (key.startsWith("f:")) return jsonPointer([rest]);
  if (key.startsWith("v:")) return `[=${rest}]`;
  if (!key.startsWith("k:")) return `[${rest}]`;
  const keys: unknown = JSON.parse(rest);
  const pairs = isJsonObject(keys) ? Object.entries(keys).toSorted(([a], [b]) => (a < b ? -1 : 1)) : [];
  return `[${pairs.map(([name, value]) => `${name}=${typeof value === "string" ? value : stringifySorted(value)}`).join()}]`;
}
