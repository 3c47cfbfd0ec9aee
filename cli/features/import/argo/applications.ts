/** This file follows Argo CD's Applications from the first ones, and returns what they install. */

import * as z from "zod/mini";
import { type KubeObject, objectAt, objectsAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { type Application, newApplication, type OldObject } from "../application.ts";
import { cached } from "../cached.ts";
import { attempt, finding, readSpec } from "../findings.ts";
import { type Applied, isUsualFolder } from "../fleet/cluster-folders.ts";
import { type EntryPoint, hiddenStarts, pathsOf, type Start, startsOf, writtenObjects } from "../old/entry-points.ts";
import { isWithin, pathOf } from "../old/files.ts";
import { kustomize } from "../old/kustomize.ts";
import { noteUnreached } from "../old/left-out.ts";
import type { OldRepository } from "../old/repository.ts";
import { generateApplications } from "./application-set.ts";
import { targetOf } from "./cluster-list.ts";
import { addIgnoredFields, ignoreDifferences } from "./ignore-differences.ts";
import { addSource, gitReferenceOf, manifestsIn, type Source, sourceSchema } from "./sources.ts";
import { notesOnSyncPolicy } from "./sync-policy.ts";
import { waveOf } from "./sync-waves.ts";

const text = z.string();
const schema = z.partial(
  z.object({
    source: sourceSchema,
    sources: z.array(sourceSchema),
    destination: z.partial(z.object({ namespace: text, server: text, name: text })),
    syncPolicy: z.partial(z.object({ syncOptions: z.array(text), managedNamespaceMetadata: z.record(text, z.json()) })),
    ignoreDifferences: z.array(ignoreDifferences),
  }),
);
/** These settings say how Argo CD works, and do not change the objects. */
const HARMLESS =
  /^(?:project|info|revisionHistoryLimit|syncPolicy\.(?:automated|retry)|sources?\.(?:name|helm\.(?:version|passCredentials|skipTests)))$/;

export async function argoApplications(old: OldRepository, names: readonly string[]): Promise<Application[]> {
  const written = await writtenObjects(old, "Application.argoproj.io", "ApplicationSet.argoproj.io");
  return followStarts(old, await argoStarts(old, written), written, names);
}

async function followStarts(
  old: OldRepository,
  starts: readonly Start[],
  written: readonly OldObject[],
  names: readonly string[],
): Promise<Application[]> {
  const isOneCluster =
    starts.length === 1 &&
    old.argoClusters.length === 0 &&
    written.every((each) => destinationOf(old, each) === undefined);
  const applications: Application[] = [];
  const reached: OldObject[] = [];
  const applied: Applied[] = [];
  for (const { cluster, entryPoints } of starts) {
    for (const [from, application] of await follow(old, entryPoints, written, isOneCluster ? names : [])) {
      applications.push({ ...application, cluster });
      reached.push(from);
      const { target, namespace = "", objects } = application;
      for (const { object } of target === undefined ? objects : [])
        applied.push({ file: from.appliedBy, object: { ...object, metadata: { namespace, ...object.metadata } } });
    }
  }
  const hidden = hiddenStarts(old, starts, applied);
  if (hidden !== null) return followStarts(old, hidden, written, names);
  if (names.length === 0) noteUnreached(old, written, reached);
  return applications;
}

function destinationOf({ argoClusters }: OldRepository, { object }: OldObject): string | undefined {
  const template = object.kind === "ApplicationSet" ? objectAt(objectAt(object, "spec"), "template") : object;
  const { name, server } = objectAt(objectAt(template, "spec"), "destination");
  return targetOf(argoClusters, String(name ?? ""), String(server ?? ""));
}

interface Queued extends Pick<Application, "ids" | "dependsOn" | "target"> {
  from: EntryPoint;
}

/** If `names` is not empty, the search ends as soon as it has found these Applications. */
async function follow(
  old: OldRepository,
  entryPoints: readonly EntryPoint[],
  written: readonly OldObject[],
  names: readonly string[],
): Promise<Map<EntryPoint, Application>> {
  const queue = entryPoints.map((from): Queued => ({ from, ids: [], dependsOn: [] }));
  const reached = new Map<string, OldObject[]>();
  const applications = new Map<EntryPoint, Application>();
  const isWanted = ({ from }: Queued): boolean => names.includes(from.object.metadata.name);
  for (let next = queue.find(isWanted) ?? queue[0]; next !== undefined; next = queue.find(isWanted) ?? queue[0]) {
    queue.splice(queue.indexOf(next), 1);
    const { from, dependsOn } = next;
    // An Application that was installed in another cluster is read by the Argo CD of that cluster.
    const target = (from.object.kind === "Application" ? destinationOf(old, from) : undefined) ?? next.target;
    const twins = cached(reached, `${target} ${idOf(from)}`, () => []);
    if (twins.some((each) => isSame(each, from))) continue;
    twins.push(from);
    const application = {
      ...newApplication(from.object.metadata.name, "Argo CD", from),
      ids: [...next.ids, idOf(from)],
      dependsOn,
      target,
      problems: [...(from.problems ?? [])],
      notes: [...(from.notes ?? [])],
    };
    const read = () => (from.object.kind === "ApplicationSet" ? generateApplications : render)(old, from, application);
    const children = (await attempt(application, read)) ?? [];
    if (application.problems.length > 0 && children.length === 0)
      children.push(...(await writtenChildren(old, from, written)));
    if ([children, application.objects, application.releases, application.problems].flat().length === 0) {
      application.notes.push(
        finding(
          from,
          `the ${from.object.kind} gives no bundle, because it installs nothing for sites`,
          "check its path",
        ),
      );
    }
    applications.set({ ...from }, application);
    const waves = Map.groupBy(children, ({ object }) => waveOf(object));
    for (const child of children) {
      const previous = waves.get(Math.max(...[...waves.keys()].filter((wave) => wave < waveOf(child.object)))) ?? [];
      queue.push({
        from: { ...child, appliedBy: from.appliedBy },
        target,
        ids: application.ids,
        dependsOn: previous.length === 0 ? dependsOn : previous.map(idOf),
      });
    }
    const isOpen = (name: string): boolean =>
      [...applications.values()].every((each) => each.name !== name) ||
      queue.some(({ ids }) => ids.some((id) => id.endsWith(`/${name}`)));
    if (names.length > 0 && !names.some(isOpen)) return applications;
  }
  return applications;
}

/** The namespace is left out, because a manifest often gets it only when it is applied. */
function idOf({ object }: OldObject): string {
  return `${object.kind} /${object.metadata.name}`;
}

function isSame(a: OldObject, b: OldObject): boolean {
  return idOf(a) === idOf(b) && new Set([a, b].map(({ object }) => refOf(object).namespace).filter(Boolean)).size < 2;
}

export function isOfArgo({ apiVersion, kind }: KubeObject): boolean {
  return apiVersion.startsWith("argoproj.io/") && ["Application", "ApplicationSet", "AppProject"].includes(kind);
}

function installsOthers({ object }: OldObject): boolean {
  return isOfArgo(object) && object.kind !== "AppProject";
}

async function argoStarts(old: OldRepository, written: readonly OldObject[]): Promise<Start[]> {
  const { files, sources, entry } = old;
  sources.recognize(written.flatMap(gitSourcesOf).map(gitReferenceOf));
  // The user's folder may be a chart or a kustomization that a person installs to start Argo CD.
  const chart = pathOf(entry, "Chart.yaml");
  if (files.has(chart)) {
    const release = {
      file: chart,
      line: 1,
      name: "root",
      namespace: "argocd",
      chart: entry,
      values: [],
      parameters: [],
      skipCrds: true,
    };
    const entryPoints = (await old.charts.render(release)).wanted
      .map((object) => ({ object, file: chart, line: 1, appliedBy: chart }))
      .filter(installsOthers);
    return [{ cluster: "", entryPoints }];
  }
  const file = written.length === 0 ? undefined : files.kustomizationIn(entry);
  const built = file === undefined ? [] : (await kustomize(old, entry, (own) => own, { file, line: 1 })).objects;
  const isPatch = ({ object }: OldObject): boolean =>
    ["project", "destination", "generators"].every((key) => !(key in objectAt(object, "spec")));
  const starts = await startsOf(
    old,
    written.filter((each) => !isPatch(each)),
    {
      // The user may name a folder whose Applications a parent elsewhere installs.
      foldersOf: (each) => (isWithin(each.appliedBy, entry) ? foldersOf({ ...old, notes: [] }, each) : []),
      ofOverlay: (objects, folder, isBase) => (isBase && !isUsualFolder(folder) ? [] : objects.filter(installsOthers)),
    },
  );
  const entryPoints = built.filter(installsOthers).map((each) => ({ ...each, appliedBy: entry }));
  return entryPoints.length > 0 ? [{ cluster: "", entryPoints }] : starts;
}

/** Returns the files and folders of the checkout that an Application or ApplicationSet reads. */
async function foldersOf(old: OldRepository, from: OldObject): Promise<string[]> {
  return (from.object.kind === "ApplicationSet" ? await generateApplications(old, from) : [from])
    .flatMap(gitSourcesOf)
    .filter(({ repoURL }) => old.sources.isOwn(repoURL))
    .flatMap((source) => {
      const folder = pathOf(source.path ?? "");
      if (old.files.kustomizationIn(folder) !== undefined) return [folder];
      // People disable an Application by moving it to a subfolder, so one there is no entry point.
      return [...manifestsIn(old, folder, source), ...(folder === "." ? [] : [folder])];
    });
}

function gitSourcesOf({ object }: OldObject): Source[] {
  const spec = objectAt(object, "spec");
  return [objectAt(spec, "source"), ...objectsAt(spec, "sources")].flatMap((each) => {
    const source = sourceSchema.safeParse(each).data;
    return source?.path === undefined || source.chart !== undefined ? [] : [source];
  });
}

/** Returns the Applications that a parent's kustomizations list, as their files have them. */
async function writtenChildren(
  old: OldRepository,
  parent: OldObject,
  written: readonly OldObject[],
): Promise<OldObject[]> {
  const paths = await pathsOf(old, () => foldersOf(old, parent));
  const message = `${parent.object.metadata.name} cannot be rendered, so the import has not applied its patches to this Application`;
  return written
    .filter(({ file }) => paths.includes(file))
    .map((each) => ({ ...each, notes: [finding(each, message, "read the dry run before the takeover")] }));
}

/** Fills `application`, and returns the Applications and ApplicationSets that it installs. */
async function render(old: OldRepository, from: OldObject, application: Application): Promise<OldObject[]> {
  const {
    source,
    sources = source ? [source] : [],
    destination = {},
    syncPolicy = {},
    ...spec
  } = readSpec(schema, from, HARMLESS, application.notes);
  application.namespace = destination.namespace || "default";
  if (sources.length === 0) throw finding(from, "the Application has no source", "add spec.source");
  for (const option of syncPolicy.syncOptions?.filter((each) =>
    /^(?:Force=true|(?:Prune|Delete)=(?:false|confirm))$/.test(each),
  ) ?? []) {
    application.notes.push(
      finding(
        from,
        `the sync option ${option} is not converted${option.startsWith("Force") ? "" : ", so a site prunes without asking"}`,
        "see `recreate` and `prune` in docs/reference/bundle.md",
      ),
    );
  }
  if (syncPolicy.syncOptions?.includes("CreateNamespace=true")) {
    application.namespaces.push({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: application.namespace, ...syncPolicy.managedNamespaceMetadata },
    });
  }
  for (const rule of spec.ignoreDifferences ?? []) addIgnoredFields(application, rule);
  for (const each of sources) await attempt(application, () => addSource(old, each, sources, application));
  const own = application.objects.filter(({ object }) => isOfArgo(object));
  application.objects = application.objects.filter((each) => !own.includes(each));
  // Other charts are downloaded only for the applications that the user has chosen.
  for (const release of application.releases.filter(
    ({ chart }) => typeof chart === "string" || chart.name === "argocd-apps",
  )) {
    const { wanted } = await old.charts.render(release);
    own.push(...wanted.filter(isOfArgo).map((object) => ({ object, file: from.file, line: from.line })));
    if (wanted.every(isOfArgo)) application.releases = application.releases.filter((each) => each !== release);
  }
  if (application.objects.length + application.releases.length > 0) application.notes.push(...notesOnSyncPolicy(from));
  const fix = "the root says what each bundle may do, as docs/security/teams.md shows";
  old.notes.push(
    ...own.flatMap((each) => (installsOthers(each) ? [] : finding(each, "an AppProject is left out", fix))),
  );
  return own.filter(installsOthers);
}
