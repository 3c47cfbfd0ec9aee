import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { definedScope } from "../../build/content/default-namespace.ts";
import type { CliContext } from "../../context.ts";
import { type Application, dnsName, newApplication } from "../application.ts";
import { attempt, gap } from "../findings.ts";
import type { RenderedRelease } from "../old/charts.ts";
import { writtenObjects } from "../old/entry-points.ts";
import { mergeAll } from "../old/helm-values.ts";
import { type Conversion, type Converted, convert } from "./convert.ts";
import { type Installation, installedBy, nameOf } from "./installed.ts";

/** An application whose charts cannot be rendered has a problem, and is not among the results. */
export async function convertAll(
  { progress }: CliContext,
  conversion: Conversion,
  all: readonly Application[],
  chosen: readonly Application[],
): Promise<Converted[]> {
  const { old, owners } = conversion;
  // All charts are rendered first, because one application may have the CRDs of another.
  const rendered = new Map<Application, RenderedRelease[]>();
  for (const application of chosen) {
    const charts: (RenderedRelease | null)[] = [];
    for (const release of application.releases) {
      charts.push(
        await progress.during(`rendering ${release.name}`, () =>
          attempt(application, () => old.charts.render(release)),
        ),
      );
    }
    if (charts.every((each) => each !== null)) rendered.set(application, charts);
  }
  const written = await writtenObjects(old, "CustomResourceDefinition.apiextensions.k8s.io");
  const objects = [...written, ...all.flatMap((each) => each.objects)].map(({ object }) => object);
  objects.push(...[...rendered.values()].flat().flatMap((chart) => chart.rendered));
  const scopes = new Map(objects.flatMap(definedScope));
  const installations = new Map<Application, Installation>();
  for (const [application, charts] of rendered) {
    const installation = await attempt(application, () => installedBy(old, application, charts, scopes));
    if (installation === null) continue;
    installations.set(application, installation);
    // A bundle of an earlier import keeps its objects, unless its application has lost them.
    const names = new Set(installation.objects.map(({ object }) => nameOf(object)));
    for (const [name, { bundle }] of owners) if (bundle === application.name && !names.has(name)) owners.delete(name);
  }
  const converted: Converted[] = [];
  const add = async (application: Application, installation: Installation): Promise<void> => {
    const work = () => attempt(application, () => convert(conversion, application, installation));
    const result = await progress.during(`proving ${application.name}`, work);
    if (result !== null) converted.push(result);
  };
  for (const each of installations) await add(...each);
  const proved = chosen.filter(({ problems }) => problems.length === 0);
  for (const each of namespaceApplications(proved, new Set(objects.map(nameOf))))
    await add(each, { objects: each.objects, charts: [] });
  return converted;
}

/** A Namespace that the old tool creates becomes a bundle, because applications may share it. */
function namespaceApplications(applications: readonly Application[], declared: ReadonlySet<string>): Application[] {
  const added = new Map<string, Application>();
  for (const application of applications) {
    for (const object of application.namespaces) {
      const id = nameOf(object);
      if (declared.has(id) || /^(?:default$|kube-)/.test(object.metadata.name)) continue;
      const merged = mergeAll([added.get(id)?.objects[0]?.object, object]) as KubeObject;
      const own =
        added.get(id) ?? newApplication(dnsName(`${object.metadata.name}-namespace`), application.tool, application);
      const notes = [
        gap(
          "the labels and annotations of the Namespace",
          application,
          `${application.tool} creates a Namespace that is in no file`,
        ),
      ];
      added.set(id, { ...own, notes, ids: [id], objects: [{ file: "namespace.yaml", line: 1, object: merged }] });
      application.dependsOn = [...application.dependsOn, id];
    }
  }
  return [...added.values()];
}
