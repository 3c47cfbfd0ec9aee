/** This file follows Flux's Kustomizations from the first one, and returns what they install. */
import { posix } from "node:path";
import { equalJson } from "../../../shared/documents/canonical-json.ts";
import type { AppError } from "../../../shared/errors.ts";
import { formatRef, groupKindOf, objectAt, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { type Application, addFindings, newApplication, type OldObject } from "../application.ts";
import { attempt, finding } from "../findings.ts";
import { noteUnreached, ofOneCluster, uninstalled, writtenObjects } from "../old/entry-points.ts";
import { isWithin, pathOf } from "../old/files.ts";
import type { OldRepository } from "../old/repository.ts";
import { Cluster, FLUX_NAMESPACE, idOf } from "./cluster.ts";
import { addHelmRelease } from "./helm-release.ts";
import { renderKustomization } from "./kustomization.ts";
import { hasMark } from "./post-build.ts";
import { HELM_RELEASE, isHelmRelease, splitApplications } from "./split.ts";

const KUSTOMIZATION = "Kustomization.kustomize.toolkit.fluxcd.io";

export async function fluxApplications(old: OldRepository): Promise<Application[]> {
  const written = await writtenObjects(old, KUSTOMIZATION, HELM_RELEASE);
  const entryPoints = await entryPointsOf(old, written);
  if (entryPoints.length === 0) return [];
  const cluster = new Cluster(old);
  const rendered = await renderAll(cluster, entryPoints);
  const all = rendered.flatMap(({ objects }) => objects);
  // If two Kustomizations apply an object, it goes to the later one, which is the more specific.
  const owned = new Set(new Map(all.map((each) => [formatRef(refOf(each.object)), each])).values());
  const applications = rendered.flatMap((whole) => {
    if (whole.problems.length > 0) return [{ ...whole, objects: [] }];
    const isParent =
      whole.name === FLUX_NAMESPACE ||
      whole.objects.some((each) => isKustomization(each) && !whole.ids.includes(idOf(each)));
    const own = whole.objects.filter((each) => owned.has(each) && !isKustomization(each));
    const parts = splitApplications(
      whole.name,
      own.filter((each) => reasonToLeaveOut(each) === null),
      isParent,
    );
    if (parts.length === 0) old.notes.push(...whole.notes);
    return parts.map(([name, objects]) => {
      const place = name === whole.name ? whole : (objects.find(isHelmRelease) ?? objects[0] ?? whole);
      const ids = [...whole.ids, ...objects.filter(isHelmRelease).map((each) => idOf(each))];
      return {
        ...newApplication(name, "Flux", place),
        ids,
        dependsOn: [...whole.dependsOn],
        notes: [...whole.notes],
        objects,
      };
    });
  });
  for (const application of applications) {
    for (const each of application.objects.filter(isHelmRelease))
      await attempt(application, () => addHelmRelease(cluster, each, application));
  }
  for (const application of applications) {
    application.objects = application.objects.flatMap((each) => {
      const isOnlyForFlux = cluster.readByFlux.has(idOf(each)) && !isNamedByOthers(each, all);
      if (!isOnlyForFlux) addFindings(application, each);
      return isHelmRelease(each) ? [] : [{ ...each, isOnlyForFlux }];
    });
  }
  const isConverted = (each: OldObject): boolean => isKustomization(each) || cluster.readByFlux.has(idOf(each));
  old.notes.push(...[...owned].flatMap((each) => (isConverted(each) ? null : reasonToLeaveOut(each)) ?? []));
  // Without a first Kustomization in Git, nothing says that Flux applies the files next to the
  // others.
  const folders = entryPoints.flatMap(({ file, object }) =>
    object.metadata.name === FLUX_NAMESPACE ? [] : [posix.dirname(file)],
  );
  const nearby = old.files
    .search(/^kind:/m)
    .filter((file) => folders.some((each) => (each === "." ? !file.includes("/") : isWithin(file, each))));
  const others = nearby
    .flatMap((file) => old.files.objects(file))
    .filter((each) => each.object.metadata.name !== "" && !isConverted(each) && reasonToLeaveOut(each) === null);
  noteUnreached(old, [...written, ...others], [...entryPoints, ...all]);
  return applications;
}

function isKustomization({ object }: OldObject): boolean {
  return groupKindOf(object) === KUSTOMIZATION;
}

async function entryPointsOf(old: OldRepository, written: readonly OldObject[]): Promise<OldObject[]> {
  const candidates = written.filter((each) => isKustomization(each) && "sourceRef" in objectAt(each.object, "spec"));
  for (const instance of await writtenObjects(old, "FluxInstance.fluxcd.controlplane.io")) {
    const { path } = objectAt(objectAt(instance.object, "spec"), "sync");
    const isHere = typeof path === "string" && old.files.below(pathOf(path)).length > 0;
    if (isHere && isWithin(instance.file, pathOf(path))) candidates.push(firstKustomization(path, instance));
  }
  const bootstrap = candidates.filter(({ object }) => object.metadata.name === FLUX_NAMESPACE);
  if (bootstrap.some(({ file }) => isWithin(file, old.entry))) return ofOneCluster(old, bootstrap);
  const folderOf = ({ object }: OldObject): string => pathOf(String(objectAt(object, "spec")["path"] ?? ""));
  // A Kustomization that reads the top of another repository does not install this one.
  const foldersOf = (each: OldObject): string[] =>
    folderOf(each) === "." && !bootstrap.includes(each) ? [] : [folderOf(each)];
  if (candidates.length > 0) return ofOneCluster(old, await uninstalled(old, candidates, foldersOf));
  // The only Kustomization may have been created in the cluster, with `flux create kustomization`.
  const first = written.find(({ file }) => isWithin(file, old.entry));
  return first === undefined ? [] : [firstKustomization(old.entry, first)];
}

function firstKustomization(path: string, from: OldObject): OldObject {
  const spec = { path, sourceRef: { kind: "GitRepository", name: FLUX_NAMESPACE } };
  const object = {
    apiVersion: "kustomize.toolkit.fluxcd.io/v1",
    kind: "Kustomization",
    metadata: { name: FLUX_NAMESPACE },
    spec,
  };
  return { ...from, object };
}

/** Returns one application for each Kustomization, with all the objects that it applies. */
async function renderAll(cluster: Cluster, entryPoints: readonly OldObject[]): Promise<Application[]> {
  const queue = entryPoints.map((from) => ({ from, ids: [] as string[], dependsOn: [] as string[] }));
  const rendered = new Map<string, Application>();
  /** An entry point may patch itself, and is then rendered once more. */
  const unpatched = new Map(entryPoints.map((each) => [idOf(each), each.object["spec"] ?? null]));
  const hasVariables = ({ from }: { from: OldObject }): boolean =>
    objectsAt(objectAt(objectAt(from.object, "spec"), "postBuild"), "substituteFrom").every(({ kind, name }) =>
      cluster.has(idOf(from, { kind: String(kind), name: String(name) })),
    );
  for (
    let next = queue.find(hasVariables) ?? queue[0];
    next !== undefined;
    next = queue.find(hasVariables) ?? queue[0]
  ) {
    queue.splice(queue.indexOf(next), 1);
    const from = { ...next.from, object: cluster.old.variables.resolve(next.from.object) };
    const whole = { ...newApplication(from.object.metadata.name, "Flux", from), ids: [...next.ids, idOf(from)] };
    rendered.set(idOf(from), whole);
    addFindings(whole, from);
    const { spec, objects = [] } = (await attempt(whole, () => renderKustomization(cluster, from, whole.notes))) ?? {};
    const patched = objects.find(
      (each) => idOf(each) === idOf(from) && !equalJson(each.object["spec"] ?? null, unpatched.get(idOf(from)) ?? null),
    );
    if (unpatched.delete(idOf(from)) && patched !== undefined) {
      queue.unshift({ ...next, from: patched });
      continue;
    }
    cluster.apply(objects);
    whole.objects = objects;
    whole.dependsOn = [
      ...next.dependsOn,
      ...(spec?.dependsOn ?? []).map((each) => idOf(from, { ...each, kind: "Kustomization" })),
    ];
    // With `wait`, whatever depends on a Kustomization also waits for those that it installs.
    const inherited = { ids: spec?.wait ? whole.ids : [], dependsOn: whole.dependsOn };
    queue.push(
      ...objects
        .filter((each) => isKustomization(each) && !rendered.has(idOf(each)))
        .map((each) => ({ from: each, ...inherited })),
    );
  }
  return [...rendered.values()];
}

const INSTEAD: Readonly<Record<string, string>> = {
  source: "no imported application uses this source, so there is nothing to do",
  notification: "set up the hub's alerts instead, as docs/operate/monitoring.md shows",
  image: "give the bundle a tag policy instead, as docs/operate/deploy.md shows",
};

function reasonToLeaveOut(each: OldObject): AppError | null {
  const { apiVersion, kind, name, namespace } = refOf(each.object);
  if (hasMark(each.object, "reconcile", "disabled") || hasMark(each.object, "ssa", "ignore")) {
    return finding(
      each,
      "an object is left out, because an annotation tells Flux not to apply it",
      "if sites need it, remove the annotation",
    );
  }
  if (isHelmRelease(each)) return null;
  if (/\bfluxcd\.(?:controlplane\.)?io\//.test(apiVersion)) {
    const fix = INSTEAD[apiVersion.split(".")[0] ?? ""] ?? "save the objects that it generates in the checkout";
    return finding(each, `the ${kind} is left out, because it is a setting of Flux`, fix);
  }
  const isOfFlux =
    (kind === "Namespace" ? name : namespace) === FLUX_NAMESPACE ||
    posix.basename(each.file) === "gotk-components.yaml";
  if (!isOfFlux && objectAt(each.object.metadata, "labels")["app.kubernetes.io/part-of"] !== "flux") return null;
  const message = `the objects of Flux and its namespace ${FLUX_NAMESPACE} are left out`;
  return finding({ file: each.file, line: 1 }, message, "if sites still need one, copy it into a bundle");
}

/** A Pod may also read a Secret from which Flux takes values. */
function isNamedByOthers(named: OldObject, all: readonly OldObject[]): boolean {
  const { name } = named.object.metadata;
  return all.some((each) => {
    const { metadata: _, ...content } = each.object;
    const text = JSON.stringify(
      each.object.apiVersion.includes(".fluxcd.io/") ? objectAt(objectAt(content, "spec"), "values") : content,
    );
    return text.includes(name);
  });
}
