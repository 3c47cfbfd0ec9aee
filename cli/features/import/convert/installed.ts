/** This file works out which objects the old tool has installed for an application. */

import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import type { AppError } from "../../../../shared/errors.ts";
import { formatRef, isSecret, type KubeObject, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { applyJsonPatch } from "../../../../shared/render/json-patch.ts";
import { setDefaultNamespace } from "../../../build/content/default-namespace.ts";
import { convertHooks } from "../../../build/content/helm-hooks.ts";
import { isOneVersion } from "../../../build/content/locked-chart.ts";
import type { ObjectFile } from "../../../build/content/manifests.ts";
import { Validator } from "../../../build/schema/validator.ts";
import { type Application, formatPlace, type OldObject, type Place } from "../application.ts";
import { isOfArgo } from "../argo/applications.ts";
import { stageOf } from "../argo/sync-waves.ts";
import { finding, gap } from "../findings.ts";
import type { RenderedRelease } from "../old/charts.ts";
import { entriesOf, withStringData } from "../old/encrypted.ts";
import { MISSING_KIND } from "../old/kustomize.ts";
import type { OldRepository } from "../old/repository.ts";
import { asStored, clusterScopedKinds, type Scopes } from "./scope.ts";

export interface Installed extends OldObject {
  chart?: RenderedRelease;
  isHelmHook?: boolean;
}

export interface BundleChart extends RenderedRelease {
  skipHooks: string[];
  /** Holds the objects that a build will get from the chart, before any patch. */
  built: KubeObject[];
}

export interface Installation {
  objects: Installed[];
  charts: BundleChart[];
}

/** Holds what one cluster has of an application. */
export interface Member extends Installation {
  application: Application;
}

export function nameOf(object: KubeObject): string {
  return formatRef(refOf(object));
}

/** Lets the functions of the build work on an object that is in no bundle yet. */
export function asFile(object: KubeObject): ObjectFile {
  return { object, path: "", bytes: new Uint8Array(), where: () => "" };
}

/** Leaves out the hooks that a site cannot run, and adds a note for each to the application. */
export async function installedBy(
  { variables }: OldRepository,
  application: Application,
  rendered: readonly RenderedRelease[],
  scopes: Scopes,
): Promise<Installation> {
  const { notes } = application;
  const decoded = (object: KubeObject): KubeObject =>
    isSecret(object)
      ? withStringData(
          object,
          [...entriesOf(object)].filter(([, text]) => variables.usedIn(text).length > 0),
        )
      : object;
  const objects: Installed[] = application.objects.map((each) => ({
    ...each,
    object: asStored(each.object, application.namespace, scopes),
  }));
  const charts: BundleChart[] = [];
  for (const chart of rendered) {
    const { release } = chart;
    const { file, line, namespace } = release;
    const refused = chart.rendered.flatMap((object) =>
      convertHooks([asFile(object)], []).faults.map(({ message }) => [object.metadata.name, message] as const),
    );
    for (const [name, message] of new Map(refused)) {
      notes.push(
        gap(
          `the hook ${name}`,
          release,
          `${name} is listed under skipHooks, because ${message}`,
          "if new sites need its work, add it as a manifest",
        ),
      );
    }
    const skipHooks = [...new Map(refused).keys()];
    const converted = (some: readonly KubeObject[]): ObjectFile[] =>
      convertHooks(some.map(decoded).map(asFile), skipHooks).files;
    const clusterScoped = clusterScopedKinds(chart.rendered.map((object) => asStored(object, namespace, scopes)));
    const built = setDefaultNamespace(converted(chart.rendered), namespace, [], clusterScoped);
    charts.push({ ...chart, skipHooks, built: built.map(({ object }) => object) });
    for (const { object, hook } of converted((await release.postRender?.(chart.wanted)) ?? chart.wanted)) {
      objects.push({
        file,
        line,
        chart,
        object: asStored(object, application.namespace ?? namespace, scopes),
        isHelmHook: hook !== undefined,
      });
    }
    notes.push(...chart.notes);
    if (typeof release.chart !== "string" && !isOneVersion(release.chart)) {
      const message =
        "the chart's version is a range, so the proof is for the newest version, which a cluster may not run yet";
      notes.push(gap("the version of the chart", release, message));
    }
  }
  const applied = appliedObjects(application, objects);
  const validator = new Validator(applied.map(({ object }) => object));
  return { objects: applied.map((each) => withoutUnknownFields(each, validator, notes)), charts };
}

function appliedObjects({ tool, notes, problems }: Application, objects: readonly Installed[]): Installed[] {
  const applied = new Map<string, Installed>();
  const isNamedByChart = (name: string): boolean =>
    objects.some(({ chart, object }) => chart !== undefined && JSON.stringify(object).includes(name));
  for (const each of objects.filter(({ object }) => object.kind !== MISSING_KIND)) {
    const { object } = each;
    const name = nameOf(object);
    const leaveOut = (reason: string, place: Place = each): number =>
      notes.push(finding(place, `${name} is left out, because ${reason}`, "check that you can do without it"));
    const earlier = applied.get(name);
    if (each.isOnlyForFlux && !isNamedByChart(object.metadata.name)) leaveOut("only Flux reads it");
    else if (tool === "Argo CD" && isOfArgo(object)) leaveOut("it is a setting of Argo CD");
    else if (tool === "Argo CD" && stageOf(object) === -1)
      leaveOut("Argo CD does not apply it in a sync that succeeds");
    else if (
      tool === "Argo CD" &&
      /<path:[^>]+#|avp\.kubernetes\.io\/path/.test(JSON.stringify([object, ...entriesOf(object)]))
    ) {
      problems.push(
        finding(
          each,
          `${name} has a placeholder of argocd-vault-plugin`,
          "write the value into a Secret that SOPS encrypts",
        ),
      );
    } else if (earlier !== undefined && object.kind === "Job") {
      problems.push(finding(each, `two Jobs get the name ${object.metadata.name}`, "give each a name of its own"));
    } else {
      if (earlier !== undefined && !equalJson(earlier.object, object)) leaveOut("a later object replaces it", earlier);
      applied.set(name, each);
    }
  }
  return [...applied.values()];
}

/** With the old tools, the API server drops a field that it does not know. A build refuses it. */
function withoutUnknownFields(each: Installed, validator: Validator, notes: AppError[]): Installed {
  const unknown = validator.check(each.object).filter(({ isUnknownField }) => isUnknownField);
  for (const { path } of unknown) {
    const message = `the field ${path} of the ${each.object.kind} is left out, because Kubernetes does not know it`;
    notes.push(
      gap(`the field ${path}`, each, message, "if it is misspelt or misplaced, correct it after the takeover"),
    );
  }
  const patch = unknown.map(({ path }) => ({ op: "remove", path }));
  return { ...each, object: applyJsonPatch(each.object, patch, formatPlace(each), "") as KubeObject };
}
