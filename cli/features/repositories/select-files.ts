import { AppError } from "../../../shared/errors.ts";
import type { RepositoryChart } from "../../build/content/chart-source.ts";
import type { GitSource } from "../../build/content/git-source.ts";
import type { CopiedFiles } from "../../build/content/locked-git.ts";
import { MANIFEST } from "../../build/content/read-content.ts";
import type { CommitTree } from "./commit-tree.ts";
import { selectChart } from "./select-chart.ts";
import { selectKustomization } from "./select-kustomization.ts";
import { Selection } from "./selection.ts";

export type PullChart = (chart: RepositoryChart, where: string) => Promise<{ version: string; archive: Buffer }>;

const EXPECTED = { manifests: ".yaml, .yml or .json file", kustomize: "kustomization.yaml", helm: "Chart.yaml" };

/** Returns only the files that a build reads, so that the application's code stays where it is. */
export async function selectFiles(
  tree: CommitTree,
  { by, path }: GitSource,
  origin: string,
  pull: PullChart,
): Promise<CopiedFiles> {
  const selection = new Selection(tree, origin);
  const archives = new Map<string, Buffer>();
  const kind = tree.find(path)?.kind;
  if (kind === undefined || kind === "file") {
    throw new AppError("not-found", `${origin} has no folder ${path}`, { fix: "correct `path`" });
  }
  if (by === "manifests" || kind !== "folder") selection.add(path, (file, isFolder) => isFolder || MANIFEST.test(file));
  else if (by === "kustomize") await selectKustomization(selection, path);
  else {
    for (const { chart, folder, where } of await selectChart(selection, path)) {
      const pulled = await selection.errors.attempt(() => pull(chart, where), null);
      if (pulled !== null) archives.set(`${folder}/${chart.name}-${pulled.version}.tgz`, pulled.archive);
    }
  }
  const files = await selection.read();
  if (files.size > 0) return new Map([...files, ...archives]);
  throw new AppError("not-found", `${origin} has no ${EXPECTED[by]} in the folder ${path}`, {
    fix: "correct `path`, or choose another of manifests, kustomize and helm",
  });
}
