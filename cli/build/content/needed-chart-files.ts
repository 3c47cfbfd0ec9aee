/**
 * A template can read any file of its chart through `.Files`, also by a name that it computes. So
 * only a rendering without a file shows whether the chart needs it.
 */
import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { leafValues } from "../../../shared/kubernetes/sops-secret.ts";
import type { BundleFolder } from "../../git/repository.ts";
import type { BundleSource } from "../bundle-source.ts";
import { combineErrors } from "../error-list.ts";
import { findGenerated } from "./helm-generated.ts";
import { helmFilter } from "./helm-ignore.ts";
import { type Chart, template, valuesByGroup, withChart } from "./helm-run.ts";
import type { ObjectFile } from "./manifests.ts";

/** Holds the content of files by their paths from the top of the repository. */
type Files = ReadonlyMap<string, Buffer>;

/** Renders the chart for all groups of sites, with only these of the files in question. */
type Render = (present: readonly string[]) => Promise<ObjectFile[]>;

/** Helm reads these paths in a chart and its subcharts. See https://helm.sh/docs/topics/charts/. */
const CHART_PART =
  /^(?:charts\/[^/]+\/)*(?:(?:Chart|requirements)\.(?:yaml|lock)|values\.(?:yaml|schema\.json)|\.helmignore|templates\/.+|crds\/.+\.(?:ya?ml|json)|charts\/[^/]+\.tgz)$/;
/** A shorter text may be in an object by chance. */
const DISTINCT_LENGTH = 64;
const MAX_SEARCHES = 3;

/** Returns the files that Helm reads by their place in the chart. */
export function partsOfChart(chart: string, files: Files): string[] {
  const inChart = [...files.keys()].filter((path) => CHART_PART.test(posix.relative(chart, path)));
  return inChart.filter(isLoadedBy(chart, files));
}

/** Returns a filter for the files in the chart's folder that its .helmignore does not name. */
export function isLoadedBy(chart: string, files: Files): (path: string) => boolean {
  const passes = helmFilter(files.get(`${chart}/.helmignore`)?.toString() ?? "");
  return (path) => {
    const steps = posix.relative(chart, path).split("/");
    return steps[0] !== ".." && steps.every((_, at) => passes(steps.slice(0, at + 1).join("/"), at < steps.length - 1));
  };
}

/**
 * Returns the `candidates` without which a chart of the bundle renders something else. `files` has
 * their content, and that of the bundle's other files. Throws if a chart cannot be rendered.
 */
export async function neededChartFiles(
  bundle: BundleFolder,
  source: BundleSource,
  files: Files,
  candidates: readonly string[],
): Promise<string[]> {
  const needed: string[] = [];
  for (const content of source.content.by === "helm" ? source.content.charts : []) {
    if (typeof content.chart !== "string") continue;
    const folder = posix.join(bundle.path, content.chart);
    const values = [...content.values, ...content.groupValues].map(({ file }) => posix.join(bundle.path, file));
    const usesFiles = [...partsOfChart(folder, files), ...values].some((path) => files.get(path)?.includes(".Files"));
    const own = candidates.filter(
      (path) => path.startsWith(`${folder}/`) && (usesFiles || CHART_PART.test(posix.relative(folder, path))),
    );
    if (own.length === 0) continue;
    const contents = new Map(own.map((path) => [path, files.get(path) ?? Buffer.alloc(0)]));
    const search = (chart: Chart) => findNeeded(chart, contents);
    needed.push(...(await withChart(bundle, content, source, search)));
  }
  return needed;
}

function rendererOf(chart: Chart, candidates: Files): Render {
  return async (present) => {
    for (const [path, bytes] of candidates) {
      const target = join(chart.workspace.content, posix.relative(chart.bundle.path, path));
      await mkdir(dirname(target), { recursive: true });
      await (present.includes(path) ? writeFile(target, bytes) : rm(target, { force: true }));
    }
    const files: ObjectFile[] = [];
    for (const { values } of valuesByGroup(chart.content, chart.location)) {
      const output = await template(chart, values);
      files.push(...output.files, ...output.refused);
    }
    return files;
  };
}

/** Leaves out as many files as possible: first all, then each half of what cannot go. */
async function findNeeded(chart: Chart, candidates: Files, search = 1): Promise<string[]> {
  const render = rendererOf(chart, candidates);
  const all = [...candidates.keys()];
  const renderOrNull = (present: readonly string[]) =>
    render(present).catch((error: unknown) => {
      if (error instanceof AppError || error instanceof AggregateError) return null;
      throw error;
    });
  const whole = await render(all);
  const bare = await renderOrNull([]);
  if (bare !== null && textOf(bare) === textOf(whole)) return [];
  const copied = copiedFiles(candidates, whole, bare ?? []);
  let needed = all;
  const leaveOut = async (group: readonly string[]): Promise<void> => {
    if (group.length === 0) return;
    const rest = needed.filter((path) => !group.includes(path));
    const result = rest.length === 0 ? bare : await renderOrNull(rest);
    if (result !== null && textOf(result) === textOf(whole)) needed = rest;
    else if (group.length > 1) {
      await leaveOut(group.slice(0, group.length / 2));
      await leaveOut(group.slice(group.length / 2));
    }
  };
  // With a random value or the time in an object, each file would seem to be needed.
  let again = await render(all);
  if (textOf(again) === textOf(whole)) {
    await leaveOut(all.filter((path) => !copied.includes(path)));
    again = await render(all);
  }
  if (textOf(again) === textOf(whole)) return needed;
  if (search < MAX_SEARCHES) return await findNeeded(chart, candidates, search + 1);
  throw combineErrors(findGenerated(whole, again, chart.templates, chart.location).faults);
}

/** Saves a run of Helm for each file whose text the chart copies into an object. */
function copiedFiles(candidates: Files, whole: readonly ObjectFile[], bare: readonly ObjectFile[]): string[] {
  const compact = (text: string): string => text.replaceAll(/\s/g, "");
  const [withFiles = "", without = ""] = [whole, bare].map((files) =>
    compact(files.flatMap(({ object }) => leafValues(object).map(([, value]) => String(value))).join("")),
  );
  const byText = Map.groupBy(candidates.keys(), (path) => compact(String(candidates.get(path))));
  return [...byText]
    .filter(([text, paths]) => paths.length === 1 && text.length >= DISTINCT_LENGTH)
    .filter(([text]) => withFiles.includes(text) && !without.includes(text))
    .flatMap(([, paths]) => paths);
}

function textOf(files: readonly ObjectFile[]): string {
  return JSON.stringify(files.map(({ object }) => object));
}
