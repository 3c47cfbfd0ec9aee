import { posix } from "node:path";
import { parseDocument } from "yaml";
import { isJsonObject, type JsonObject, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type RepositoryChart, repositoryChart } from "../../build/content/chart-source.ts";
import { helmFilter } from "../../build/content/helm-ignore.ts";
import type { CommitTree } from "./commit-tree.ts";
import type { Selection } from "./selection.ts";

/** Describes a dependency that must be downloaded into `folder` of the copy. */
export interface MissingChart {
  chart: RepositoryChart;
  folder: string;
  where: string;
}

/**
 * Selects a chart. Like `helm dependency build`, it puts the dependencies that are not committed
 * in `charts/` there. Returns those that are in chart repositories.
 */
export async function selectChart(
  selection: Selection,
  from: string,
  to: string = from,
  parents: readonly string[] = [],
): Promise<MissingChart[]> {
  const { tree } = selection;
  const file = posix.join(from, "Chart.yaml");
  if (tree.find(file) === undefined) return [];
  selection.add(from, helmFilter(await tree.text(`${from}/.helmignore`)), to);
  const locked = await dependenciesIn(tree, from, "lock");
  const committed = await committedCharts(tree, `${from}/charts`);
  const folder = posix.join(to, "charts");
  const missing: MissingChart[] = [];
  for (const [index, dependency] of (await dependenciesIn(tree, from, "yaml")).entries()) {
    const [name, repository] = [String(dependency["name"]), String(dependency["repository"]).replace(/\/+$/, "")];
    if (committed.includes(name)) continue;
    const local = repository.startsWith("file://") ? tree.find(`${from}/${repository.slice(7)}`) : undefined;
    const wanted = String(dependency["version"] ?? "*");
    const isLocked = locked[index]?.["name"] === name && !/^v?\d+\.\d+\.\d+\S*$/.test(wanted);
    const version = isLocked ? locked[index]?.["version"] : wanted;
    const chart = repositoryChart.safeParse({ repository, name, version }).data;
    if (chart !== undefined) missing.push({ chart, folder, where: selection.where(file) });
    else if (local?.kind === "folder" && /^\w[\w.-]*$/.test(name) && !parents.includes(local.path)) {
      missing.push(...(await selectChart(selection, local.path, `${folder}/${name}`, [...parents, from])));
    } else {
      const fix = "give it an https:// or oci:// address without a login, or a file:// path inside that repository";
      selection.refuse(file, `the dependency ${name} is not in charts/, and its repository cannot be used`, fix);
    }
  }
  return missing;
}

async function committedCharts(tree: CommitTree, path: string): Promise<unknown[]> {
  const folder = tree.find(path);
  const nameOf = async (entry: string): Promise<unknown> =>
    /^(.+?)(?:-v?\d+\.\d.*)?\.tgz$/.exec(entry)?.[1] ?? (await mappingIn(tree, `${path}/${entry}/Chart.yaml`))["name"];
  return await Promise.all((folder === undefined ? [] : tree.namesIn(folder)).map(nameOf));
}

async function dependenciesIn(tree: CommitTree, chart: string, ending: "yaml" | "lock"): Promise<JsonObject[]> {
  const files = ["Chart", "requirements"].map((name) => mappingIn(tree, `${chart}/${name}.${ending}`));
  return (await Promise.all(files)).flatMap((file) => objectsAt(file, "dependencies"));
}

/** Errors are ignored, because Helm reports them in the build. */
async function mappingIn(tree: CommitTree, path: string): Promise<JsonObject> {
  const document = parseDocument(await tree.text(path), { schema: "failsafe" });
  const value: unknown = document.errors.length === 0 ? document.toJS() : null;
  return isJsonObject(value) ? value : {};
}
