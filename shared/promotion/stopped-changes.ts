/**
 * This file says whether a version still has a change of a version that was reverted or aborted.
 * A release asks before it signs, and the hub asks for the stops that the release did not know.
 */
import { jsonPointer } from "../contract/documents/validate.ts";
import { isJsonObject, type Json, type JsonObject } from "../kubernetes/kube-object.ts";
import { compareVersions, objectsByName, type VersionContent } from "../mirror/compare-versions.ts";

/** This entry of a manifest's `source.inputs` lists the stops that its release has checked. */
export const CHECKED_STOPS = "checked stops";

export function checkedStopInputs(versions: readonly string[]): Record<string, string> {
  return versions.length === 0 ? {} : { [CHECKED_STOPS]: [...new Set(versions)].toSorted().join(" ") };
}

export function checkedStops(inputs: Readonly<Record<string, string>>): string[] {
  return inputs[CHECKED_STOPS]?.split(" ") ?? [];
}

/** Maps the name of each changed field, or of a new or deleted object, to what it has become. */
export function changedFields(before: VersionContent, after: VersionContent): Map<string, string> {
  return new Map(
    compareVersions(before, after).changes.flatMap(({ name, action, fields }): [string, string][] =>
      action === "change"
        ? fields.map((field) => [`${name} ${jsonPointer(field.path)}`, JSON.stringify(field.after ?? null)])
        : [[name, action]],
    ),
  );
}

/**
 * Names the changes from `good` to `stopped` that `next` has too. A change is left out if one of
 * the `accepted` versions has it, such as the stable version, which has passed all waves since.
 */
export function keptChanges(
  next: VersionContent,
  { stopped, good }: { stopped: VersionContent; good: VersionContent },
  ...accepted: readonly (VersionContent | null)[]
): string[] {
  const ofNext = partsOf(next);
  const ofAccepted = accepted.flatMap((version) => (version === null ? [] : [partsOf(version)]));
  const kept = objectChanges(partsOf(good), partsOf(stopped))
    .filter((change) => has(ofNext, change))
    .filter((change) => !ofAccepted.some((parts) => has(parts, change)));
  return [...new Set(kept.map(({ label }) => label))];
}

/** Names the changes from `base` to `changed` that `next` lacks. */
export function lackingChanges(next: VersionContent, changed: VersionContent, base: VersionContent): string[] {
  const lacking = objectChanges(partsOf(base), partsOf(changed)).filter((change) => !has(partsOf(next), change));
  return [...new Set(lacking.map(({ label }) => label))];
}

/**
 * A part is an object, a field, an entry of a list, or a line of a text. Its key does not depend on
 * its position, so that another edit of the same list or text does not hide a change.
 */
interface Part {
  /** Names the object and the field for people. */
  label: string;
  /** This is undefined if the part is compared only by its own parts. */
  value: string | undefined;
  parts: Parts;
}

type Parts = ReadonlyMap<string, Part>;

interface Change {
  keys: readonly string[];
  label: string;
  becomes: "present" | "absent" | { value: string };
}

const NO_PARTS: Parts = new Map();

/** The build fills these in, so they stay when a person takes a change out of the sources. */
const OF_THE_BUILD =
  /^bundle\.json \/(?:floor|from|minAgent|health\/(?:holdFor|checks))|\/imagePullPolicy$|skerry\.dev~1restart/;

/** Kustomize ends the name of a generated ConfigMap or Secret with a hash of its content. */
const CONTENT_HASH = /-[24-9bcdfghkmt]{10}$/;

function has(objects: Parts, { keys, becomes }: Change): boolean {
  let part: Part | undefined = { label: "", value: undefined, parts: objects };
  for (const key of keys) part = part?.parts.get(key);
  if (becomes === "absent") return part === undefined;
  return becomes === "present" ? part !== undefined : part?.value === becomes.value;
}

function objectChanges(before: Parts, after: Parts): Change[] {
  const kindOf = (name: string): string | undefined => name.split(" ")[1];
  const created = [...after.keys()].filter((name) => !before.has(name));
  const written = [...after].flatMap(([name, object]): Change[] =>
    before.has(name)
      ? changesOf(before.get(name), object, [name])
      : [{ keys: [name], label: object.label, becomes: "present" }],
  );
  // If an object was only renamed, such as a Job with a version in its name, the new name counts.
  const deleted = [...before]
    .filter(([name]) => !after.has(name) && !created.some((other) => kindOf(other) === kindOf(name)))
    .flatMap(([name, object]) => changesOf(object, undefined, [name]));
  return [...written, ...deleted];
}

function changesOf(before: Part | undefined, after: Part | undefined, keys: readonly string[]): Change[] {
  if (after === undefined) return before === undefined ? [] : [{ keys, label: before.label, becomes: "absent" }];
  const { label, value, parts } = after;
  if (value !== undefined && value === before?.value) return [];
  const old = before?.parts ?? NO_PARTS;
  const written = [...parts].flatMap(([key, part]) => changesOf(old.get(key), part, [...keys, key]));
  const deleted = [...old]
    .filter(([key]) => !parts.has(key))
    .flatMap(([key, part]) => changesOf(part, undefined, [...keys, key]));
  if (value === undefined) return [...written, ...deleted];
  // A fix may replace a line or an argument in another way, so the loss of the old one is no sign.
  if (written.length > 0) return written;
  return deleted.length > 0 && parts.size > 0 ? deleted : [{ keys, label, becomes: { value } }];
}

/** A release compares the same few versions with each of up to ten stops. */
const KNOWN_PARTS = new WeakMap<VersionContent, Parts>();

function partsOf(version: VersionContent): Parts {
  return KNOWN_PARTS.getOrInsertComputed(version, () => {
    const objects = [...objectsByName(version, [])];
    return new Map(objects.map(([name, object]) => [name.replace(CONTENT_HASH, ""), partOf(object, name, [])]));
  });
}

function partOf(content: Json, object: string, path: readonly PropertyKey[]): Part {
  const label = path.length === 0 ? object : `${object} ${jsonPointer(path)}`;
  const items = itemsOf(content);
  if (items !== null) {
    const value = JSON.stringify(typeof content === "string" ? content.replace(CONTENT_HASH, "") : content);
    return { label, value, parts: new Map(numbered(items).map((key) => [key, { label, value: "", parts: NO_PARTS }])) };
  }
  const parts = fieldsOf(content as JsonObject | JsonObject[])
    .map(({ key, step, value }) => [key, partOf(value, object, [...path, step])] as const)
    .filter(([, part]) => !OF_THE_BUILD.test(part.label) && (part.value !== undefined || part.parts.size > 0));
  return { label, value: undefined, parts: new Map(parts) };
}

/** Returns the lines of a text or the values of a list, or null if the content has fields. */
function itemsOf(content: Json): string[] | null {
  if (typeof content === "string")
    return content.includes("\n") ? content.split("\n").filter((line) => line.trim()) : [];
  if (isJsonObject(content)) return Object.keys(content).length === 0 ? [] : null;
  if (!Array.isArray(content)) return [];
  return content.length > 0 && content.every(isJsonObject) ? null : content.map((item) => JSON.stringify(item));
}

function fieldsOf(content: JsonObject | JsonObject[]): { key: string; step: PropertyKey; value: Json }[] {
  if (!Array.isArray(content)) return Object.entries(content).map(([key, value]) => ({ key, step: key, value }));
  const keys = numbered(content.map(({ name }) => (typeof name === "string" ? name.replace(CONTENT_HASH, "") : "")));
  return content.map((entry, index) => {
    const { name: _name, ...rest } = entry;
    return { key: keys[index] ?? "", step: index, value: rest };
  });
}

/** Tells equal texts apart by counting them. */
function numbered(texts: readonly string[]): string[] {
  const counts = new Map<string, number>();
  return texts.map((text) => {
    const count = (counts.get(text) ?? 0) + 1;
    counts.set(text, count);
    return `${count} ${text}`;
  });
}
