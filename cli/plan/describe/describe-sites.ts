/** This file words what changes at the sites. Each difference stands once, with its sites. */

import { listFirst } from "../../../shared/list-first.ts";
import { objectsToCompare } from "../../../shared/mirror/compare-versions.ts";
import {
  changedObjects,
  changesField,
  type Differ,
  diffBundles,
  diffLines,
  diffObjects,
  type ObjectDiff,
} from "../../inspect/diff-bundles.ts";
import { type ChangeLine, weighted } from "../../inspect/field-changes.ts";
import { NAMED, someOf } from "../plan.ts";
import {
  changedVariables,
  type Given,
  groupsOf,
  renderSites,
  type SiteGroup,
  type SiteMove,
  variablesOf,
} from "./site-objects.ts";

const compareNames = new Intl.Collator("en", { numeric: true }).compare;

/** Holds one changed field of an object, or one remark on it, with the sites that have it. */
interface Part extends ObjectDiff {
  ids: readonly string[];
}

/** Compares the settings of two versions, and the objects that these sites render from them. */
export function diffAtSites(moves: readonly SiteMove[]): Differ {
  if (moves.length === 0) return diffBundles;
  return (before, after, { notes, published = [] } = {}) => {
    const { groups = [], refusing = [] } = Object.groupBy(renderSites(moves), (group) =>
      group.after.fault === undefined ? "groups" : "refusing",
    );
    const files = changedObjects(...objectsToCompare(before, after, published));
    const { patchFiles = [], objectFiles = [] } = Object.groupBy(files, ({ name }) =>
      name.startsWith("patch ") ? "patchFiles" : "objectFiles",
    );
    // The objects show what a patch does, unless it does nothing at these sites.
    const patchesWithEffect = (side: "before" | "after"): Set<string> =>
      new Set(groups.flatMap((group) => patchesOf(group[side], [...group.diffs, ...objectFiles])));
    const [oldPatches, newPatches] = [patchesWithEffect("before"), patchesWithEffect("after")];
    const idle = patchFiles.filter(({ name, sign }) => !(sign === "-" ? oldPatches : newPatches).has(name));
    const objects = objectLines(groups, moves, notes);
    const unreached = [
      ...refusing.map((group) => ({ group, what: "this version", why: `of the error ${group.after.fault}` })),
      ...hiddenChanges(groups),
    ];
    return [
      ...objects,
      ...files.filter(({ name }) => name === "bundle.json").flatMap(({ diff }) => diffLines(diff())),
      ...idle.flatMap(({ diff }) => diffLines(diff(), "changes none of these sites")),
      ...groupsOf(unreached, ({ what, why }) => [what, why]).flatMap((same) => {
        const { text, log } = namesOf([...new Set(same.flatMap(({ group }) => idsOf(group)))].toSorted(), moves);
        return [...weighted("vital", [`${same[0].what} does not reach ${text}, because ${same[0].why}`]), ...log];
      }),
    ];
  };
}

function idsOf({ sites }: SiteGroup): string[] {
  return sites.map(({ id }) => id);
}

/** Names the sites of each difference, even if all of these sites have it. */
export function describeSites(moves: readonly SiteMove[]): ChangeLine[] {
  return objectLines(renderSites(moves), []);
}

/** The differences of one object begin with that of the most sites. */
function compareParts(a: Part, b: Part): number {
  if (a.name !== b.name) return a.name < b.name ? -1 : 1;
  return b.ids.length - a.ids.length || compareNames(a.ids[0] ?? "", b.ids[0] ?? "");
}

/** Names the patches whose objects are among the `diffs`. */
function patchesOf({ overlays }: SiteGroup["after"], diffs: readonly { name: string }[]): string[] {
  return overlays.flatMap(({ patch, target }) =>
    diffs.some(({ name }) => name.endsWith(target)) ? `patch ${patch}` : [],
  );
}

/** A difference that `all` sites have needs no names. */
function objectLines(
  groups: readonly SiteGroup[],
  all: readonly SiteMove[],
  notes?: ReadonlyMap<string, string>,
): ChangeLine[] {
  const added = new Map<string, { diff: ObjectDiff; group: SiteGroup }>();
  const parts = groups.flatMap((group) => {
    const diffs = group.diffs.flatMap((diff) => {
      if (diff.sign !== "+") return diff;
      // A new object stands once, in its most common form. Other forms follow as changes of it.
      const first = added.get(diff.name) ?? { diff, group };
      added.set(diff.name, first);
      const other = diffOf(diff.name, first.group.rendered, group.rendered);
      return other ? [first.diff, { ...other, restarts: [] }] : first.diff;
    });
    return diffs.flatMap((diff) => partsOf(diff, idsOf(group)));
  });
  const distinct = groupsOf(parts, (part) => ({ ...part, ids: null })).map((same) => ({
    ...same[0],
    ids: same.flatMap(({ ids }) => ids).toSorted(),
  }));
  const blocks = groupsOf(distinct, ({ name, sign, ids }) => [name, sign, ids]);
  return blocks
    .toSorted(([a], [b]) => compareParts(a, b))
    .flatMap((same) => {
      const [{ name, sign, ids }] = same;
      const { text, log } = namesOf(ids, all);
      const diff = {
        name,
        sign,
        restarts: same.flatMap((each) => each.restarts),
        fields: same.flatMap((each) => each.fields),
      };
      return [...diffLines(diff, notes?.get(name), ids.length === all.length ? "" : ` at ${text}`), ...log];
    });
}

function partsOf({ fields, restarts, ...object }: ObjectDiff, ids: readonly string[]): Part[] {
  const bare = { ...object, ids, fields: [], restarts: [] };
  if (object.sign !== "~" || fields.length + restarts.length === 0) return [{ ...bare, fields }];
  return [
    ...restarts.map((note) => ({ ...bare, restarts: [note] })),
    ...fields.map((field) => ({ ...bare, fields: [field] })),
  ];
}

/** Names the shorter list of sites. The job's log has the names that a comment leaves out. */
function namesOf(ids: readonly string[], all: readonly SiteMove[]): { text: string; log: ChangeLine[] } {
  if (ids.length === all.length && ids.length > NAMED) return { text: "any of these sites", log: [] };
  const own = new Set(ids);
  const isMost = all.length > 0 && ids.length > NAMED && all.length < 2 * ids.length;
  const start = isMost ? "all sites but " : "";
  const named = isMost ? all.flatMap(({ id }) => (own.has(id) ? [] : id)).toSorted() : ids;
  return {
    text: start + someOf(named),
    log: weighted("log", named.length > NAMED ? [`that is ${start}${named.join(", ")}`] : []),
  };
}

interface Unreached {
  group: SiteGroup;
  what: string;
  why: string;
}

/** Finds the changes that sites would get if they had neither overlays nor values of their own. */
function hiddenChanges(groups: readonly SiteGroup[]): Unreached[] {
  const updated = groups.filter(({ sites }) => sites[0].before.version !== null);
  return groupsOf(updated, ({ sites: [{ before, after }] }) => [
    before.version?.manifest.version,
    before.values,
    after.values,
  ]).flatMap((same) => {
    const [{ before, after }] = same[0].sites;
    const plainWith = (more: Partial<Given>): SiteGroup[] =>
      renderSites([{ id: "", before: { ...before, ...more }, after: { ...after, ...more } }]);
    const hasValues = Object.keys(after.values).length > 0;
    const plain = [...plainWith({ record: null }), ...(hasValues ? plainWith({ record: null, values: {} }) : [])];
    return plain.flatMap((base) => same.flatMap((group) => base.diffs.flatMap((diff) => missedBy(group, diff, base))));
  });
}

function missedBy(group: SiteGroup, { name, sign, fields }: ObjectDiff, base: SiteGroup): Unreached[] {
  const own = group.diffs.find((each) => each.name === name);
  if (sign === "-" || (own !== undefined && own.sign !== "~")) return [];
  const files = group.after.overlays.flatMap(({ patch, target }) =>
    // The path of a patch begins with the files that it comes from, and has `_` in place of `..`.
    name.endsWith(target) ? (patch.replaceAll("_/", "").match(/[^/].*?\.(?:ya?ml|json)(?=\/)/g) ?? patch) : [],
  );
  const overlay = `the overlay ${listFirst([...new Set(files)], 3, undefined, " or ")}`;
  if (!group.after.objects.has(name))
    return [{ group, what: `the ${sign === "+" ? "new" : "changed"} ${name}`, why: `${overlay} leaves it out` }];
  const missed = sign === "+" ? [] : fields.filter(({ pointer }) => !changesField(own, pointer));
  return missed.map(({ pointer }) => {
    const what = `the change of ${pointer} in ${name}`;
    const patches = (["before", "after"] as const).map((side) => diffOf(name, base[side].objects, group[side].objects));
    if (patches.some((diff) => changesField(diff, pointer))) return { group, what, why: `${overlay} sets this field` };
    const [used, changed] = [variablesOf(group.after.objects.get(name)), changedVariables(group.sites[0])];
    const kept = changedVariables(base.sites[0]).filter((each) => used.includes(each) && !changed.includes(each));
    const isOfFile = kept.some((each) => each in group.sites[0].after.values && !(each in base.sites[0].after.values));
    return {
      group,
      what,
      why: `the ${isOfFile ? "rollout file" : "site record"} sets ${kept.join(" and ") || "its variable"}`,
    };
  });
}

function diffOf(name: string, before: SiteGroup["rendered"], after: SiteGroup["rendered"]): ObjectDiff | undefined {
  const only = (objects: SiteGroup["rendered"]) => new Map([[name, objects.get(name) ?? {}]]);
  return diffObjects(only(before), only(after))[0];
}
