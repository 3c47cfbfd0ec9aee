/** This file follows Flux's Kustomizations from the first one, and returns what they install. */

import { posix } from "node:path";
import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import type { AppError } from "../../../../shared/errors.ts";
import { formatRef, objectAt, objectsAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { type Application, addFindings, newApplication, type OldObject } from "../application.ts";
import { cached } from "../cached.ts";
import { attempt, finding } from "../findings.ts";
import { type EntryPoint, hiddenStarts, type Start, writtenObjects } from "../old/entry-points.ts";
import { isWithin, withParents } from "../old/files.ts";
import { noteUnreached, UNREACHED_FIX } from "../old/left-out.ts";
import type { OldRepository } from "../old/repository.ts";
import { Cluster, FLUX_NAMESPACE, idOf } from "./cluster.ts";
import { addHelmRelease } from "./helm-release.ts";
import { renderKustomization } from "./kustomization.ts";
import { hasMark } from "./post-build.ts";
import { HELM_RELEASE, isCollection, isHelmRelease, splitApplications } from "./split.ts";
import { fluxStarts, isKustomization, KUSTOMIZATION } from "./starts.ts";

/** Holds all objects that one Kustomization applies, and the cluster to which it applies them. */
interface Rendered extends Application, Pick<EntryPoint, "appliedBy"> {
  from: OldObject;
  appliedTo: Cluster;
}

export async function fluxApplications(old: OldRepository): Promise<Application[]> {
  const written = await writtenObjects(old, KUSTOMIZATION, HELM_RELEASE);
  for (const each of await writtenObjects(old, "HelmRelease.helm.fluxcd.io")) {
    const message = `the HelmRelease ${each.object.metadata.name} is left out, because it is for Flux version 1`;
    if (isWithin(each.file, old.entry)) old.notes.push(finding(each, message, "follow docs/start/migrate.md"));
  }
  const starts = await fluxStarts(old, written);
  if (starts.length === 0) return [];
  const { entryPoints, rendered } = await renderStarts(old, starts);
  const byCluster = Map.groupBy(rendered, ({ appliedTo }) => appliedTo);
  const applications: Application[] = [];
  for (const [cluster, own] of byCluster)
    applications.push(...(await applicationsOf(cluster, own, byCluster.size > 1)));
  // Without a first Kustomization in Git, nothing says that Flux applies the files next to the
  // others.
  const folders = new Set(
    entryPoints.flatMap(({ file, object }) => (object.metadata.name === FLUX_NAMESPACE ? [] : [posix.dirname(file)])),
  );
  const read = new Set([...byCluster.keys()].flatMap(({ readByFlux }) => [...readByFlux]));
  const others = old.files
    .search(/^kind:/m)
    .filter((file) => withParents(file).some((each) => folders.has(each) && (each !== "." || !file.includes("/"))))
    .flatMap((file) => old.files.objects(file))
    .filter((each) => each.object.metadata.name !== "" && !read.has(idOf(each)) && reasonToLeaveOut(each) === null);
  const reached = rendered.flatMap(({ from, objects }) => [from, ...objects]);
  noteUnreached(old, written, reached);
  // A patch has the kind and name of the object that it changes.
  const known = new Set(reached.flatMap(({ file, object }) => [file, `${object.kind} ${object.metadata.name}`]));
  for (const each of others.filter((one) => isWithin(one.file, old.entry) && !isHelmRelease(one))) {
    const { kind, metadata } = each.object;
    if (known.has(each.file) || known.has(`${kind} ${metadata.name}`)) continue;
    const message = `the ${kind} is left out, because nothing that was imported installs it`;
    old.notes.push(finding(each, message, UNREACHED_FIX));
  }
  return applications;
}

async function renderStarts(
  old: OldRepository,
  starts: readonly Start[],
): Promise<{ entryPoints: OldObject[]; rendered: Rendered[] }> {
  const entryPoints: OldObject[] = [];
  const rendered: Rendered[] = [];
  for (const { cluster, entryPoints: own } of starts) {
    // Beside the folders of clusters, a Kustomization that none of them installs is a disabled one.
    const isUsed = (each: OldObject): boolean =>
      cluster !== "" || starts.length === 1 || targetOf(each, "") !== undefined;
    entryPoints.push(...own.filter(isUsed));
    rendered.push(...(await renderAll(new Cluster(old, cluster), own.filter(isUsed))));
  }
  const applied = rendered
    .filter(({ target }) => target === undefined)
    .flatMap(({ appliedBy: file, objects }) => objects.map(({ object }) => ({ file, object })));
  const hidden = hiddenStarts(old, starts, applied);
  return hidden === null ? { entryPoints, rendered } : renderStarts(old, hidden);
}

/**
 * Returns a path that identifies the cluster of a `kubeConfig`, and ends with the best name for it.
 */
function targetOf({ object }: OldObject, hub: string): string | undefined {
  const config = objectAt(objectAt(object, "spec"), "kubeConfig");
  const { name, key } = { ...objectAt(config, "configMapRef"), ...objectAt(config, "secretRef") };
  if (name === undefined) return undefined;
  const parts = [name, key].map((each) =>
    String(each ?? "")
      .replaceAll(/-?kube-?config-?|\.(?:ya?ml|conf)$/g, "")
      .replace(/^(?:cluster|config|value|admin)$/, ""),
  );
  return [hub, refOf(object).namespace || FLUX_NAMESPACE, ...parts].filter(Boolean).join("/");
}

async function applicationsOf(
  cluster: Cluster,
  rendered: readonly Application[],
  isFleet: boolean,
): Promise<Application[]> {
  const { old } = cluster;
  const all = rendered.flatMap(({ objects }) => objects);
  // If two Kustomizations apply an object, it goes to the later one, which is the more specific.
  const last = new Map(all.map((each) => [formatRef(refOf(each.object)), each]));
  const owned = new Set(last.values());
  for (const whole of rendered) {
    for (const { object } of whole.objects.filter((each) => !owned.has(each) && each.object.kind !== "Namespace")) {
      const name = formatRef(refOf(object));
      if (equalJson(object, last.get(name)?.object)) continue;
      const message = `the ${name} of ${whole.name} is left out, because another Kustomization applies it with other content`;
      old.notes.push(finding(whole, message, "if they are for different clusters, move each into clusters/NAME"));
    }
  }
  const applications = rendered.flatMap((whole): Application[] => {
    if (whole.problems.length > 0) return [{ ...whole, objects: [] }];
    const isParent =
      whole.name === FLUX_NAMESPACE ||
      whole.objects.some((each) => isKustomization(each) && !whole.ids.includes(idOf(each)));
    const own = whole.objects.filter((each) => owned.has(each) && !isKustomization(each));
    const byTarget = Map.groupBy(
      own.filter((each) => reasonToLeaveOut(each) === null),
      (each) => (isHelmRelease(each) ? targetOf(each, cluster.name) : undefined) ?? whole.target,
    );
    const parts = [...byTarget].flatMap(([target, some]) =>
      splitApplications(whole.name, some, isParent || (isFleet && isCollection(whole.name, some))).map(
        (part) => [...part, target] as const,
      ),
    );
    if (parts.length === 0) old.notes.push(...whole.notes);
    if (parts.length === 0 && !isParent) {
      const message = `the Kustomization ${whole.name} gives no bundle, because it has no objects of its own for sites`;
      old.notes.push(finding(whole, message, "if you expected some, check its path"));
    }
    return parts.map(([name, objects, target]) => {
      const place = name === whole.name ? whole : (objects.find(isHelmRelease) ?? objects[0] ?? whole);
      const ids = [...whole.ids, ...objects.filter(isHelmRelease).map((each) => idOf(each))];
      return {
        ...newApplication(name, "Flux", place),
        cluster: cluster.name,
        target,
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
  return applications;
}

interface Queued extends Pick<Rendered, "ids" | "dependsOn" | "target" | "appliedBy"> {
  from: OldObject;
  /** The Kustomization is in this cluster, where Flux also looks up its sources and variables. */
  cluster: Cluster;
}

async function renderAll(hub: Cluster, entryPoints: readonly EntryPoint[]): Promise<Rendered[]> {
  const queue = entryPoints.map(
    (from): Queued => ({ from, appliedBy: from.appliedBy, cluster: hub, ids: [], dependsOn: [] }),
  );
  const clusters = new Map<string | undefined, Cluster>([[undefined, hub]]);
  const rendered = new Map<string, Rendered>();
  /** An entry point may patch itself, and is then rendered once more. */
  const unpatched = new Map(entryPoints.map((each) => [idOf(each), each.object["spec"] ?? null]));
  const hasVariables = ({ from, cluster }: Queued): boolean =>
    objectsAt(objectAt(objectAt(from.object, "spec"), "postBuild"), "substituteFrom").every(({ kind, name }) =>
      cluster.has(idOf(from, { kind: String(kind), name: String(name) })),
    );
  for (
    let next = queue.find(hasVariables) ?? queue[0];
    next !== undefined;
    next = queue.find(hasVariables) ?? queue[0]
  ) {
    queue.splice(queue.indexOf(next), 1);
    const { cluster, appliedBy } = next;
    const from = { ...next.from, object: cluster.old.variables.resolve(next.from.object) };
    const target = targetOf(from, hub.name) ?? next.target;
    const appliedTo = cached(clusters, target, () => new Cluster(hub.old, hub.name));
    const whole = {
      ...newApplication(from.object.metadata.name, "Flux", from),
      ids: [...next.ids, idOf(from)],
      cluster: hub.name,
      target,
      from,
      appliedTo,
      appliedBy,
    };
    rendered.set(`${next.target} ${idOf(from)}`, whole);
    addFindings(whole, from);
    const { spec, objects = [] } = (await attempt(whole, () => renderKustomization(cluster, from, whole.notes))) ?? {};
    const patched = objects.find(
      (each) => idOf(each) === idOf(from) && !equalJson(each.object["spec"] ?? null, unpatched.get(idOf(from)) ?? null),
    );
    if (unpatched.delete(idOf(from)) && patched !== undefined && appliedTo === cluster) {
      queue.unshift({ ...next, from: patched });
      continue;
    }
    appliedTo.apply(objects);
    whole.objects = objects;
    whole.dependsOn = [
      ...next.dependsOn,
      ...(spec?.dependsOn ?? []).map((each) => idOf(from, { ...each, kind: "Kustomization" })),
    ];
    // With `wait`, whatever depends on a Kustomization also waits for those that it installs.
    const inherited = { ids: spec?.wait ? whole.ids : [], dependsOn: whole.dependsOn, cluster: appliedTo, target };
    queue.push(
      ...objects
        .filter((each) => isKustomization(each) && !rendered.has(`${target} ${idOf(each)}`))
        .map((each) => ({ from: each, appliedBy, ...inherited })),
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
