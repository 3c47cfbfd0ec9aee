import type { KubeObject } from "../../../../shared/kubernetes/kube-object.ts";
import { definedScope } from "../../../build/content/default-namespace.ts";
import type { CliContext } from "../../../context.ts";
import { type Application, newApplication, takeName } from "../application.ts";
import { attempt, attemptAll, gap } from "../findings.ts";
import { withEnvironments } from "../fleet/environments.ts";
import { withoutCluster } from "../fleet/same-applications.ts";
import type { RenderedRelease } from "../old/charts.ts";
import { writtenObjects } from "../old/entry-points.ts";
import { mergeAll } from "../old/helm-values.ts";
import { type Conversion, type Converted, convert, type Prepared, prepare } from "./convert.ts";
import { installedBy, type Member, nameOf } from "./installed.ts";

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
  const objectsOf = (application: Application): KubeObject[] => [
    ...application.objects.map(({ object }) => object),
    ...(rendered.get(application) ?? []).flatMap((chart) => chart.rendered),
  ];
  const scopes = new Map([...written.map(({ object }) => object), ...all.flatMap(objectsOf)].flatMap(definedScope));
  const members: Member[] = [];
  for (const [application, charts] of rendered) {
    const installation = await attempt(application, () => installedBy(old, application, charts, scopes));
    if (installation === null) continue;
    members.push({ application, ...installation });
    // A bundle of an earlier import keeps its objects, unless its application has lost them.
    const names = new Set(installation.objects.map(({ object }) => nameOf(object)));
    const own = owners.get(application.cluster);
    for (const [name, { bundle }] of own ?? []) if (bundle === application.name && !names.has(name)) own?.delete(name);
  }
  const converted: Converted[] = [];
  const add = async (some: readonly Member[]): Promise<void> => {
    for (const [name, same] of Map.groupBy(some, ({ application }) => application.name)) {
      const work = async (): Promise<void> => {
        const prepared: Prepared[] = [];
        for (const each of same) prepared.push(await prepare(conversion, each));
        converted.push(await convert(conversion, prepared));
      };
      await progress.during(`proving ${name}`, () =>
        attemptAll(
          same.map(({ application }) => application),
          work,
        ),
      );
    }
  };
  await add(members);
  const namespaces = [...Map.groupBy(all, ({ cluster }) => cluster).values()].flatMap((own) => {
    const proved = own.filter((each) => rendered.has(each) && each.problems.length === 0);
    return namespaceApplications(proved, new Set(own.flatMap(objectsOf).map(nameOf)));
  });
  await add(
    withEnvironments(old, namespaces).map((application) => ({ application, objects: application.objects, charts: [] })),
  );
  return converted.toSorted((a, b) => (a.draft.name < b.draft.name ? -1 : 1));
}

/** A Namespace that the old tool creates becomes a bundle, because applications may share it. */
function namespaceApplications(applications: readonly Application[], declared: ReadonlySet<string>): Application[] {
  const taken = new Set<string>();
  const added = new Map<string, Application>();
  for (const application of applications) {
    for (const object of application.namespaces) {
      const id = nameOf(object);
      if (declared.has(id) || /^(?:default$|kube-)/.test(object.metadata.name)) continue;
      const merged = mergeAll([added.get(id)?.objects[0]?.object, object]) as KubeObject;
      const title = withoutCluster(`${object.metadata.name}-namespace`, application.cluster);
      const own = added.get(id) ?? newApplication(takeName(title, taken), application.tool, application);
      const message = `${application.tool} creates a Namespace that is in no file`;
      added.set(id, {
        ...own,
        cluster: application.cluster,
        notes: [gap("the labels and annotations of the Namespace", application, message)],
        ids: [id],
        objects: [{ file: "namespace.yaml", line: 1, object: merged }],
      });
      application.dependsOn = [...application.dependsOn, id];
    }
  }
  return [...added.values()];
}
