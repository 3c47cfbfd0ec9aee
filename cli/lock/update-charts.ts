import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { parseJsonPointer } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import { chartVersion, type RepositoryChart } from "../build/content/chart-source.ts";
import {
  archivePath,
  digestOf,
  isOneVersion,
  isOtherVersion,
  LOCKED_CHARTS,
  lockKeyOf,
} from "../build/content/locked-chart.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { formatLock, type LockedChart, readLock } from "../build/images/lock-file.ts";
import { type Draft, withFile } from "../checkout/draft.ts";
import { editYaml } from "../checkout/edit-yaml.ts";
import type { CliContext } from "../context.ts";
import { filesAt, findBlobs, readCommittedText } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { pullChart } from "./pull-chart.ts";

/**
 * Says which locked charts are downloaded again. With `ranges`, a locked version keeps its archive,
 * so that a chart version that was published twice does not change a release.
 */
export type Refresh = "none" | "ranges" | "all";

interface NamedChart {
  chart: RepositoryChart;
  /** This is the JSON pointer to the chart in bundle.yaml. */
  pointer: string;
  where: string;
}

/** Writes the versions of `--chart NAME:VERSION` into bundle.yaml. */
export async function setChartVersions(draft: Draft, named: readonly string[]): Promise<Draft> {
  if (named.length === 0) return draft;
  const file = `${draft.path}/bundle.yaml`;
  const charts = await repositoryCharts(draft);
  const text = editYaml((await readCommittedText(draft, file)) ?? "", (document) => {
    for (const each of named) {
      const [, name, version] = /^([^:]+):(.*)$/.exec(each) ?? [];
      if (!chartVersion.safeParse(version).success) {
        throw new AppError("usage", `--chart ${each} has no version`, { fix: "write NAME:VERSION, as in redis:7.1.0" });
      }
      const matching = charts.filter(({ chart }) => chart.name === name);
      if (matching.length === 0) {
        const fix = `its charts of a repository are: ${charts.map(({ chart }) => chart.name).join(", ") || "none"}`;
        throw new AppError("not-found", `the bundle has no chart ${name} of a repository`, { where: file, fix });
      }
      for (const { pointer } of matching) {
        document.setIn(parseJsonPointer(`${pointer}/version`), document.createNode(version));
      }
    }
  });
  return withFile(draft, file, text);
}

/** Downloads the charts of repositories into the bundle's folder, and locks them. */
export async function lockCharts(
  start: Draft,
  refresh: Refresh,
  env: CliContext["env"],
): Promise<{ draft: Draft; changes: string[] }> {
  const charts = await repositoryCharts(start);
  if (charts.length === 0 && !(await hasLockedCharts(start))) return { draft: start, changes: [] };
  const lock = await readLock(start);
  const errors = new ErrorList();
  const [locked, archives, changes] = [new Map<string, LockedChart>(), new Set<string>(), new Set<string>()];
  let draft = start;
  for (const named of charts) {
    const { chart } = named;
    const before = locked.get(lockKeyOf(chart)) ?? lock.charts[lockKeyOf(chart)];
    const found = await errors.attempt(() => resolve(draft, named, before, refresh, env), null);
    if (found === null) continue;
    const after = { version: found.version, digest: digestOf(found.archive) };
    const path = `${draft.path}/${archivePath(chart.name, after.version)}`;
    await requireNotIgnored(draft, path);
    draft = await withFile(draft, path, found.archive);
    locked.set(lockKeyOf(chart), after);
    archives.add(path);
    const old = before ?? Object.entries(lock.charts).find(([key]) => key.includes(`/${chart.name}:`))?.[1];
    if (!equalJson(old ?? null, after)) changes.add(`chart ${chart.name}: ${describe(old)} -> ${describe(after)}`);
  }
  if (errors.sorted().length > 0) throw combineErrors(errors.sorted());
  const next = { ...lock, charts: Object.fromEntries(locked) };
  if (!equalJson(next.charts, lock.charts)) draft = await withFile(draft, lock.file, formatLock(next));
  for (const { path } of await filesAt(draft.folder, draft.treeish, `${draft.path}/${LOCKED_CHARTS}/`)) {
    if (path.endsWith(".tgz") && !archives.has(path)) draft = await withFile(draft, path, null);
  }
  return { draft, changes: [...changes] };
}

/** An invalid lock file is ignored here, because the build reports it with all other errors. */
async function hasLockedCharts(draft: Draft): Promise<boolean> {
  const lock = await new ErrorList().attempt(() => readLock(draft), null);
  return Object.keys(lock?.charts ?? {}).length > 0;
}

async function resolve(
  draft: Draft,
  { chart, where }: NamedChart,
  locked: LockedChart | undefined,
  refresh: Refresh,
  env: CliContext["env"],
): Promise<{ version: string; archive: Buffer }> {
  if (locked === undefined || refresh === "all" || isOtherVersion(chart, locked.version))
    return pullChart(chart, env, where);
  const { version, digest } = locked;
  const newest = refresh === "ranges" && !isOneVersion(chart) ? await pullChart(chart, env, where) : null;
  if (newest !== null && newest.version !== version) return newest;
  const [kept] = await findBlobs(draft.folder, [`${draft.treeish}:${draft.path}/${archivePath(chart.name, version)}`]);
  if (kept != null && digestOf(kept) === digest) return { version, archive: kept };
  const pulled = newest ?? (await pullChart({ ...chart, version }, env, where));
  if (digestOf(pulled.archive) === digest) return pulled;
  throw new AppError("digest", `the repository has other content for ${chart.name} ${version} than the lock`, {
    where,
    fix: `restore the archive from Git; to accept the new content, run \`skerry bundle lock ${shellLine(draft.path)}\``,
  });
}

async function repositoryCharts(draft: Draft): Promise<NamedChart[]> {
  const file = `${draft.path}/bundle.yaml`;
  const text = await readCommittedText(draft, file);
  if (text === null) return [];
  const { content, where } = readBundleSource(text, file);
  return (content.by === "helm" ? content.charts : []).flatMap(({ chart, at }) =>
    typeof chart === "string" ? [] : [{ chart, pointer: `${at}/helm`, where: where(`${at}/helm`) }],
  );
}

/** Many repositories ignore `*.tgz`. The release would then be committed without its chart. */
async function requireNotIgnored({ folder }: Draft, path: string): Promise<void> {
  if ((await gitTextOrNull(folder, ["check-ignore", "--", path])) === null) return;
  throw new AppError("config", "Git ignores the archive of the chart, but a build needs it in the commit", {
    where: path,
    fix: `add the line \`!**/${LOCKED_CHARTS}/*.tgz\` to .gitignore`,
  });
}

function describe(chart: LockedChart | undefined): string {
  return chart === undefined ? "(none)" : `${chart.version} ${chart.digest}`;
}
