/**
 * This file renders the objects of sites before and after a step. Sites with the same overlays and
 * values form a group, which is rendered once, and only in the objects that can differ.
 */

import type { VariableValues } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import { formatRef, type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { objectsByName } from "../../../shared/mirror/compare-versions.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { type Overlay, overlayApplier } from "../../../shared/render/overlays.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import { substitute } from "../../../shared/render/substitute.ts";
import type { Value } from "../../../shared/render/variable-values.ts";
import { type BundleVersion, diffObjects, type ObjectDiff, staysInRemoval } from "../../inspect/diff-bundles.ts";
import { overlaySelection } from "./selected-overlays.ts";

/** Holds all that decides which objects a site has of a bundle. */
export interface Given {
  /** This is null if the site does not have the bundle. */
  version: BundleVersion | null;
  /** Null stands for a site that has no overlay and no value of its own. */
  record: Pick<SiteRecord, "labels" | "values"> | null;
  /** These are the `values` of the rollout file. */
  values: VariableValues;
}

export interface SiteMove {
  id: string;
  before: Given;
  after: Given;
}

/** The keys are the names of the objects. */
type Objects = ReadonlyMap<string, JsonObject>;

/** The objects have the patches of the overlays, but no values yet. */
interface Patched {
  /** `target` is the name of the object that the patch changes. */
  overlays: readonly { patch: string; target: string }[];
  objects: Objects;
  /** Says why the overlays cannot be applied together. `objects` then lack all patches. */
  fault?: string;
}

export interface SiteGroup {
  sites: [SiteMove, ...SiteMove[]];
  before: Patched;
  after: Patched;
  diffs: ObjectDiff[];
  /** Holds those of the new objects that can differ from the old ones, with their values. */
  rendered: Objects;
}

/** A variable with more values than this, such as a store's number, is shown as `${NAME}`. */
const SHOWN_VALUES = 8;
const REFERENCE = /(?<!\$)\$\{(?!begin |end )(\w+)[^}]*\}/g;

/** Returns the largest group first. */
export function renderSites(moves: readonly SiteMove[]): SiteGroup[] {
  const versions = [...new Set(moves.flatMap(({ before, after }) => [before.version, after.version]))];
  const keyOf = (given: Given): unknown[] => [versions.indexOf(given.version), given.values, overlaysOf(given)];
  const counts = new Map<string, number>();
  const isShown = (name: string): boolean => {
    if (!counts.has(name)) counts.set(name, new Set(moves.map(({ after }) => valueOf(after, name))).size);
    return (counts.get(name) ?? 0) <= SHOWN_VALUES;
  };
  return groupsOf(moves, ({ before, after }) => [keyOf(before), keyOf(after)])
    .flatMap((sites) => withValues(sites, isShown))
    .toSorted((a, b) => b.sites.length - a.sites.length);
}

/** Divides sites that have the same overlays by the values that show in their differences. */
function withValues(same: SiteGroup["sites"], isShown: (name: string) => boolean): SiteGroup[] {
  const [before, after] = [patched(same[0].before), patched(same[0].after)];
  const { version } = same[0].after;
  const changing = new Set(same.flatMap(changedVariables));
  const names = [...new Set([...before.objects.keys(), ...after.objects.keys()])].filter((name) => {
    const [from, to] = [before, after].map(({ objects }) => textOf(objects.get(name)));
    if (version !== null && staysInRemoval(name, version)) return false;
    return from !== to || (changing.size > 0 && variablesIn(to ?? "").some((each) => changing.has(each)));
  });
  const compare = (sites: SiteGroup["sites"], variables: readonly string[]): SiteGroup => {
    const render = ({ objects }: Patched, given: Given): Objects => {
      const values = new Map(variables.flatMap((name) => entryOf(name, valueOf(given, name))));
      return new Map(names.flatMap((name) => entryOf(name, filled(objects.get(name), values))));
    };
    const rendered = render(after, sites[0].after);
    return {
      sites,
      before,
      after,
      rendered,
      diffs: diffObjects(render(before, sites[0].before), rendered, after.objects),
    };
  };
  const valuesAt = (site: SiteMove, variables: readonly string[]): unknown[] =>
    variables.map((name) => [name, valueOf(site.before, name), valueOf(site.after, name)]);
  return groupsOf(same, (site) => valuesAt(site, changedVariables(site))).flatMap((sites) => {
    const changed = changedVariables(sites[0]);
    const group = compare(sites, changed);
    const lines = group.diffs.flatMap(({ fields }) => fields.flatMap((field) => field.lines));
    const shown = variablesIn(lines.map(({ text }) => text).join("\n")).filter(isShown);
    if (shown.length === 0) return group;
    return groupsOf(sites, (site) => valuesAt(site, shown)).map((some) => compare(some, [...changed, ...shown]));
  });
}

const parsed = new WeakMap<BundleVersion, ParsedVersion>();

interface ParsedVersion {
  byName: ReadonlyMap<string, KubeObject>;
  apply: ReturnType<typeof overlayApplier>;
  select: ReturnType<typeof overlaySelection>;
}

function parseVersion(version: BundleVersion): ParsedVersion {
  const named = [...objectsByName(version, [])].filter(([name]) => name !== "bundle.json");
  const byName = new Map(named.map(([name, object]) => [name.replace(/^patch /, ""), object as KubeObject]));
  const files = Array.from(byName, ([path, object]) => ({ path, object }));
  const { overlays = [] } = version.manifest;
  return { byName, apply: overlayApplier(files, overlays), select: overlaySelection(overlays) };
}

function overlaysOf({ version, record }: Given): Overlay[] {
  if (version?.manifest.overlays === undefined || record === null) return [];
  return parsed.getOrInsertComputed(version, parseVersion).select(record.labels);
}

function patched(given: Given): Patched {
  const { version } = given;
  if (version === null) return { overlays: [], objects: new Map() };
  const { byName, apply } = parsed.getOrInsertComputed(version, parseVersion);
  const selected = overlaysOf(given);
  const objectsWith = (some: Overlay[]): Objects => new Map(apply(some).map(({ path, object }) => [path, object]));
  try {
    const objects = objectsWith(selected);
    const targetOf = (patch: string): string => formatRef(refOf(byName.get(patch) as KubeObject));
    return { objects, overlays: selected.map(({ patch }) => ({ patch, target: targetOf(patch) })) };
  } catch (error) {
    if (error instanceof AppError) return { overlays: [], objects: objectsWith([]), fault: formatError(error) };
    throw error;
  }
}

/** Lists the variables that both versions have, with different values for the site. */
export function changedVariables({ before, after }: SiteMove): string[] {
  return Object.keys(after.version?.manifest.variables ?? {}).filter((name) => {
    const old = valueOf(before, name);
    return old !== undefined && old !== valueOf(after, name);
  });
}

/** Unlike a site, this checks no value, because the plan has its own errors for wrong values. */
function valueOf({ version, record, values }: Given, name: string): Value | undefined {
  const declaration = ownValue(version?.manifest.variables, name);
  if (version === null || declaration === undefined) return undefined;
  const { label } = declaration;
  const ofSite = ownValue(record?.values, version.manifest.name);
  const own = label === undefined ? ownValue(ofSite, name) : ownValue(record?.labels, label);
  return own ?? ownValue(values, name) ?? declaration.default;
}

/** Inserts these values, and leaves all other variables as they are written. */
function filled(object: JsonObject | undefined, values: ReadonlyMap<string, Value>): JsonObject | undefined {
  if (!textOf(object).includes("${")) return object;
  const text = textOf(object).replaceAll(REFERENCE, (whole, name: string) => (values.has(name) ? whole : `$${whole}`));
  try {
    return substitute(JSON.parse(text), values, BUNDLE_LABEL, "");
  } catch (error) {
    if (error instanceof AppError) return object;
    throw error;
  }
}

const texts = new WeakMap<JsonObject, string>();

function textOf(object: JsonObject | undefined): string {
  if (object !== undefined && !texts.has(object)) texts.set(object, JSON.stringify(object));
  return (object && texts.get(object)) ?? "";
}

export function variablesOf(object: JsonObject | undefined): string[] {
  return variablesIn(textOf(object));
}

function variablesIn(text: string): string[] {
  return [...new Set(Array.from(text.matchAll(REFERENCE), ([, name = ""]) => name))];
}

function entryOf<T>(name: string, value: T | undefined): [string, T][] {
  return value === undefined ? [] : [[name, value]];
}

export function groupsOf<T>(items: readonly T[], keyOf: (item: T) => unknown): [T, ...T[]][] {
  return [...Map.groupBy(items, (item) => JSON.stringify(keyOf(item))).values()] as [T, ...T[]][];
}
