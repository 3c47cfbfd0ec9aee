/** This file turns one application into a bundle, and compares the two for each cluster. */

import { isDeepStrictEqual } from "node:util";
import type { AppError } from "../../../../shared/errors.ts";
import { isSecret, type KubeObject } from "../../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import { ignoredMarks, overwrittenObjects } from "../../../build/checks/other-tools.ts";
import { withoutHook } from "../../../build/content/helm-hooks.ts";
import { withDetails } from "../../../error-details.ts";
import { type Application, formatPlace } from "../application.ts";
import { phasesOf, stageOf, waveOf, withoutWaves } from "../argo/sync-waves.ts";
import { cached } from "../cached.ts";
import { attempt, finding, gap } from "../findings.ts";
import { equalGroups } from "../fleet/variants.ts";
import type { Bases } from "../old/bases.ts";
import type { OldRepository } from "../old/repository.ts";
import { checkConditions, checkCopies, checkValues } from "./check-values.ts";
import { type Comparison, compare } from "./compare.ts";
import { type Draft, draftOf } from "./draft.ts";
import type { Method } from "./forms.ts";
import { asFile, type Installed, type Member, nameOf } from "./installed.ts";
import { renderBases } from "./kept.ts";
import { type Owners, takeObject } from "./owners.ts";
import { misplacedSecrets, movedIntoSecrets } from "./secret-uses.ts";
import { buildDraft, type Rights, rightsFor, type Trial } from "./trial-build.ts";

export interface Conversion extends Trial {
  old: OldRepository;
  /** Lists the variables that `--into-secret` names. */
  intoSecret: readonly string[];
  /** The keys are the names of the clusters. */
  owners: Map<string, Owners>;
  /** The keys are the names of the bundles. */
  bases: ReadonlyMap<string, Bases>;
  /** This is the number of clusters in a fleet, and 0 in the import of a single cluster. */
  clusters: number;
}

export interface Converted {
  /** Lists the applications of the clusters that the draft is for. */
  applications: Application[];
  draft: Draft;
  rights: Rights;
  comparisons: Map<Application, Comparison>;
}

export function isImported({ applications }: Converted): boolean {
  return applications.every(({ problems }) => problems.length === 0);
}

export interface Prepared extends Member {
  /** Holds the objects as the old tool has installed them. */
  before: Installed[];
  /** The sync waves of these objects become phases. */
  ordered: KubeObject[];
}

/** Does all that concerns only one cluster. */
export async function prepare(
  { old, owners, intoSecret }: Conversion,
  { application, objects: all, charts }: Member,
): Promise<Prepared> {
  const { variables } = old;
  const { name, cluster, problems, notes } = application;
  const own = cached(owners, cluster, () => new Map());
  const installed = all.filter((each) =>
    takeObject(own, application, { ...each, object: variables.named(variables.resolve(each.object)) }),
  );
  const chosen = variables
    .usedIn(installed.map(({ object }) => object))
    .filter((each) => each.isSecret && intoSecret.includes(each.name));
  const moved = chosen.length === 0 ? installed : movedIntoSecrets(installed, chosen, name);
  problems.push(...misplacedSecrets(old, moved));
  for (const chart of charts) await checkConditions(old, application, chart);
  const isArgo = application.tool === "Argo CD";
  // Flux applies a manifest with a Helm hook like any other. Argo CD runs the hook, as a site does.
  const withoutMarks = isArgo ? withoutWaves : withoutHook;
  const objects = moved.map((each) =>
    each.chart === undefined ? { ...each, object: withoutMarks(each.object) } : each,
  );
  notes.push(...objects.filter(({ chart }) => !chart).flatMap(notesOnMarks));
  return {
    application,
    objects,
    charts,
    before: installed.map((each) => ({ ...each, object: variables.resolve(each.object) })),
    ordered: isArgo ? moved.flatMap((each) => (each.isHelmHook ? [] : [each.object])) : [],
  };
}

/**
 * The methods that give the most readable bundle come first. The later ones are for charts that
 * compute with a variable, which a site cannot do, and for clusters with different charts.
 */
const METHODS: readonly Method[] = [
  { keepsVariables: true, extracts: ["objects", "values"], patchesCharts: false },
  { keepsVariables: false, extracts: ["objects"], patchesCharts: false },
  { keepsVariables: false, extracts: ["objects"], patchesCharts: true },
  { keepsVariables: false, extracts: [], patchesCharts: true },
];

interface Try extends Pick<Converted, "draft" | "comparisons"> {
  method: Method;
  errors: AppError[];
  /** This counts the differences in all clusters, and is infinite if the build has failed. */
  faults: number;
}

/** A cluster in which the application has a problem does not hold back the other clusters. */
export async function convert(conversion: Conversion, all: readonly Prepared[]): Promise<Converted> {
  const { old } = conversion;
  const sound = all.filter(({ application }) => application.problems.length === 0);
  const byCharts = equalGroups(sound.length > 0 ? sound : all, ({ charts }) =>
    charts.map(({ release, locked }) => [release.chart, locked]),
  );
  const members = byCharts.flat() as [Prepared, ...Prepared[]];
  const applications = members.map(({ application }) => application);
  const [{ application: first }] = members;
  const ordered = equalGroups(
    members.flatMap((each) => each.ordered),
    nameOf,
  );
  const { phases, divided } = phasesOf(ordered.map(([object]) => object));
  const content = { members, phases, isEverywhere: members.length >= conversion.clusters };
  const expected = members.flatMap(({ objects }) => objects.map(({ object }) => old.variables.resolve(object)));
  const rights = rightsFor(first.name, expected);
  const withImages = [...expected, ...members.flatMap(({ charts }) => charts.flatMap(({ built }) => built))];
  const tries: Try[] = [];
  const bases = conversion.bases.get(first.name);
  const obstacles: AppError[] = [];
  const kept = bases && (await attempt({ problems: obstacles, notes: [] }, () => renderBases(old, bases, members)));
  const ways = METHODS.filter(({ patchesCharts }) => patchesCharts || byCharts.length === 1).flatMap((method) =>
    (kept ? [kept, null] : [null]).map((each) => [method, each] as const),
  );
  for (const [method, shared] of ways) {
    const draft = draftOf(old, { ...content, kept: shared }, method);
    if (tries.some((each) => isDeepStrictEqual(each.draft, draft))) continue;
    const errors: AppError[] = [];
    const prove = async (): Promise<Converted["comparisons"]> => {
      const objectsOf = await buildDraft(conversion, draft, rights.delegation, withImages);
      return new Map(
        members.map(({ application, before }) => [application, compare(before, objectsOf(application.cluster))]),
      );
    };
    const comparisons = sound.length === 0 ? null : await attempt({ problems: errors, notes: [] }, prove);
    const faults =
      comparisons === null
        ? Number.POSITIVE_INFINITY
        : [...comparisons.values()].flatMap(({ differences }) => differences.flat()).length;
    tries.push({ method, draft, comparisons: comparisons ?? new Map(), errors, faults });
    if (faults === 0 || sound.length === 0) break;
  }
  // The last method has the fewest variables, so its errors are those of the objects themselves.
  const { method, draft, comparisons, errors } = tries.reduce((best, next) =>
    next.faults < best.faults || best.errors.length > 0 ? next : best,
  );
  const problems = errors.map((error) =>
    withDetails(error, { message: `${error.message}, in ${error.where}`, where: formatPlace(first) }),
  );
  if (comparisons.size > 0) await attempt({ problems, notes: [] }, () => checkCopies(old, first, draft));
  for (const each of applications)
    await checkValues(old, { ...each, problems }, draft.sites.get(each.cluster)?.variables ?? new Map());
  for (const each of applications) each.problems.push(...problems);
  if (!method.keepsVariables) first.fixed.push(...(tries[0]?.draft.sites.get("")?.variables.values() ?? []));
  if (bases !== undefined && draft.bases.length === 0) {
    const why = (obstacles[0] ?? tries[0]?.errors[0])?.message ?? "they give other objects in a bundle";
    const message = `${first.name} has copies of its bases, because ${why}`;
    first.notes.push(finding(first, message, "when you change such a base, change the copies too"));
  } else if (!old.fleet.flat.has(first.name)) first.notes.push(...notesOnBases(old, members, bases));
  first.notes.push(...notesOn(first, draft, divided), ...notesOnClusters(members, method, ordered));
  return { applications, draft, rights, comparisons };
}

/** Says which later changes of the old repository's bases would not reach the bundle's sites. */
function notesOnBases(old: OldRepository, members: readonly [Prepared, ...Prepared[]], bases?: Bases): AppError[] {
  const [{ application }] = members;
  const kept = new Set([...(bases?.inputs ?? []), ...(bases?.values.flat().map(({ file }) => file) ?? [])]);
  const sources = members.flatMap(({ objects, charts }) => [
    ...objects.filter(({ chart, object }) => chart === undefined && !isSecret(object)),
    ...charts.flatMap(({ release }) => release.values.filter(({ values }) => Object.keys(values).length > 0)),
  ]);
  const copies = [...new Set(sources.map(({ file }) => old.sources.inCheckout(file)))].filter(
    (file) => old.included.has(file) && !kept.has(file),
  );
  const ofBranch = sources.some(
    ({ file }) => file !== old.sources.inCheckout(file) && copies.includes(old.sources.inCheckout(file)),
  );
  const why = ofBranch ? ", as they are on the branch that its clusters follow" : "";
  const uneven = bases?.uneven.join(", ") ?? "";
  const notes = [
    copies.length > 0 &&
      finding(
        application,
        `${application.name} has copies of ${listFirst(copies, 5)}${why}`,
        "when you change such a base, change the copies too",
      ),
    uneven !== "" &&
      finding(
        application,
        `the clusters of ${application.name} differ in ${uneven}, so the bundle has their effect on today's objects as patches`,
        "when you add an object to a base or change its image, check these patches",
      ),
  ];
  return notes.filter((note) => note !== false);
}

/** Each list in `ordered` has the forms of one object. */
function notesOnClusters(
  members: readonly [Prepared, ...Prepared[]],
  { patchesCharts }: Method,
  ordered: readonly [KubeObject, ...KubeObject[]][],
): AppError[] {
  const [{ application }] = members;
  const notes = ordered
    .filter((same) => equalGroups(same, (each) => [stageOf(each), waveOf(each)]).length > 1)
    .map(([object]) =>
      finding(
        application,
        `the sync wave of ${nameOf(object)} differs between clusters, and a bundle has one order`,
        "check the phases",
      ),
    );
  if (!patchesCharts || members.every(({ charts }) => charts.length === 0)) return notes;
  const message = `Helm values cannot express how the clusters differ, so ${application.name} has the charts of ${application.cluster}, and patches for the other clusters`;
  return [...notes, finding(application, message, "before you upgrade such a chart, replace its patches with values")];
}

function notesOnMarks(each: Installed): AppError[] {
  const files = [asFile(withoutHook(each.object))];
  const ignored = ignoredMarks(files).map(({ message, fix }) =>
    gap("the effect of annotations", each, `the annotation ${message}`, fix),
  );
  const refused = overwrittenObjects(files).map(({ message, fix }) =>
    gap("the effect of annotations", each, `the annotation ${message}`, `before the first release, ${fix}`),
  );
  return [...ignored, ...refused];
}

function notesOn(application: Application, draft: Draft, divided: readonly string[]): AppError[] {
  const fixed = new Set(
    application.fixed.filter(({ value }) => value !== undefined && application.cluster === "").map(({ name }) => name),
  );
  const note = (message: string, fix: string): AppError => finding(application, message, fix);
  return [
    ...[...fixed].map((name) =>
      note(
        `the files have the value of ${name}, because a site could not insert it everywhere`,
        "if it differs between sites, use overlays",
      ),
    ),
    ...draft.plainSecrets.map((each) =>
      finding(
        each,
        "a Secret has values that were not encrypted, so it is under plainSecrets, and everyone who has the bundle can read them",
        "make each password a secret variable",
      ),
    ),
    ...draft.copies.map((each) =>
      finding(
        each,
        "objects of a chart get another name or namespace, so the bundle has copies that do not follow the chart",
        "update these manifests together with the chart",
      ),
    ),
    ...divided.map((wave) =>
      note(`the workloads of ${wave} start one after the other`, "if one needs another, reorder the phases"),
    ),
  ];
}
