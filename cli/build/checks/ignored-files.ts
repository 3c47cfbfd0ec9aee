/** A version is built from what Git stores, so a rule such as `logs/` can drop a manifest. */
import { lstat, readFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { AppError, allErrorsIn } from "../../../shared/errors.ts";
import { kindAndNameOf } from "../../../shared/kubernetes/kube-object.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { type BundleFolder, filesBelow } from "../../git/repository.ts";
import { gitTextOrNull, runGit } from "../../git/run-git.ts";
import type { BundleSource } from "../bundle-source.ts";
import { LOCKED_GIT } from "../content/git-source.ts";
import { LOCKED_CHARTS } from "../content/locked-chart.ts";
import { type ObjectFile, readManifests } from "../content/manifests.ts";
import { isLoadedBy, neededChartFiles, partsOfChart } from "../content/needed-chart-files.ts";
import { sourceAt, sourcePaths } from "../content/source-paths.ts";
import { contentOf, filesThatBuildReads } from "../content/unread-files.ts";
import { ErrorList } from "../error-list.ts";
import type { Harm } from "../harms.ts";

/** Editors, file managers and package managers leave these files behind. */
const LITTER =
  /(?:^|\/)(?:\.DS_Store$|\._[^/]*$|Thumbs\.db$|desktop\.ini$|\.idea\/|\.vscode\/|node_modules\/|\.venv\/)|(?:~|\.sw[op]|\.unfinished)$/i;
/** Helm refuses a larger file, and no object is that large. */
const MAX_BYTES = 5 * 1024 * 1024;

/** Maps the path of each ignored file to its rule, as in `.gitignore:3`. */
type Rules = ReadonlyMap<string, string>;

/**
 * Finds the ignored files with which the version would have other objects than `built`. A
 * `.gitignore` in the bundle's own folder shows that its authors want a file left out.
 */
export async function ignoredFileHarms(bundle: BundleFolder, built: readonly ObjectFile[]): Promise<Harm[]> {
  const rules = new Map([...(await ignoredFiles(bundle))].filter(([, rule]) => !rule.startsWith(`${bundle.path}/`)));
  const source = rules.size === 0 ? null : await sourceAt(bundle);
  if (source === null) return [];
  const files = await filesWith(bundle, rules);
  const charts = (source.content.by === "helm" ? source.content.charts : []).flatMap(({ chart }) =>
    typeof chart === "string" ? [posix.join(bundle.path, chart)] : [],
  );
  const inCharts = charts.flatMap((chart) => [...rules.keys()].filter(isLoadedBy(chart, files)));
  const templates = new Set(charts.flatMap((chart) => partsOfChart(chart, files)));
  const nameOf = ({ object }: ObjectFile): string => kindAndNameOf(object);
  const present = new Set(built.map(nameOf));
  const objectsIn = (path: string): ObjectFile[] => readManifests([{ path, text: String(files.get(path)) }]).files;
  // The decrypted copy of a Secret has no object that the version lacks.
  const hasMissingObject = (path: string): boolean => objectsIn(path).some((file) => !present.has(nameOf(file)));
  const manifests = filesThatBuildReads(bundle.path, source, files).filter(
    (path) => rules.has(path) && !templates.has(path) && hasMissingObject(path),
  );
  // If the chart fails with these files, then nobody has meant them as a part of it.
  const ofCharts = await new ErrorList().attempt(() => neededChartFiles(bundle, source, files, inCharts), []);
  return [...new Set([...manifests, ...ofCharts])].map((path) => ({
    kind: "ignored-file",
    subject: posix.relative(bundle.path, path),
    details: objectsIn(path).map(nameOf),
    message: `Git ignores this file because of ${rules.get(path)}, so the version would lack what it holds`,
    fix: `${commitAdvice(path)}, or name it in ${bundle.path}/.gitignore if it must stay on your disk`,
    where: path,
  }));
}

/** Runs `read`. If that fails, this adds an error for each ignored file that the sources name. */
export async function withIgnoredCauses<T>(
  bundle: BundleFolder,
  source: BundleSource,
  read: () => Promise<T>,
): Promise<T> {
  try {
    return await read();
  } catch (error) {
    const rules = await ignoredFiles(bundle);
    const files = rules.size === 0 ? new Map() : await filesWith(bundle, rules);
    const named = await new ErrorList().attempt(() => filesThatBuildReads(bundle.path, source, files), []);
    const messages = allErrorsIn(error).map((each) => (each instanceof Error ? each.message : ""));
    // Helm names a missing dependency, but not its archive. An empty folder has no file to name.
    const isCause = (path: string): boolean =>
      messages.some(
        (message) =>
          message.includes(posix.basename(path)) || /missing in charts|no Kubernetes object|there is no/.test(message),
      );
    const causes = [...new Set(named)]
      .filter((path) => rules.has(path) && isCause(path))
      .map((path) => {
        const message = `Git ignores this file because of ${rules.get(path)}, so the build cannot read it`;
        return new AppError("config", message, { where: path, fix: commitAdvice(path) });
      });
    throw causes.length === 0 ? error : new AggregateError([...causes, ...allErrorsIn(error)]);
  }
}

function commitAdvice(path: string): string {
  return `commit it after \`${shellLine("git", "add", "--force", path)}\``;
}

async function ignoredFiles(bundle: BundleFolder): Promise<Rules> {
  const { folder, path } = bundle;
  const paths = await sourcePaths(bundle);
  const listed = await runGit(folder, [
    "ls-files",
    "-z",
    "--others",
    "--ignored",
    "--exclude-standard",
    "--",
    ...paths,
  ]);
  const copies = [LOCKED_GIT, LOCKED_CHARTS].map((name) => `${path}/${name}/`);
  const ignored = listed
    .toString()
    .split("\0")
    .filter((file) => file !== "" && !LITTER.test(file) && !copies.some((copy) => file.startsWith(copy)));
  if (ignored.length === 0) return new Map();
  const inTree = new Set((await filesBelow(bundle, paths)).map((file) => file.path));
  const input = ignored.filter((file) => !inTree.has(file)).join("\0");
  const answer = await gitTextOrNull(folder, ["check-ignore", "-z", "--verbose", "--stdin"], { input });
  const found = (answer ?? "").matchAll(/([^\0]*)\0(\d+)\0[^\0]*\0([^\0]*)\0/g);
  return new Map(found.map(([, rules, line, file = ""]) => [file, `${rules}:${line}`]));
}

/** Returns the content of the bundle's files, as if Git had the ignored ones too. */
async function filesWith(bundle: BundleFolder, ignored: Rules): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for (const file of await filesBelow(bundle, await sourcePaths(bundle)))
    files.set(file.path, await contentOf(bundle.folder, file));
  for (const path of ignored.keys()) {
    const onDisk = join(bundle.folder, path);
    const found = await lstat(onDisk).catch(() => null);
    if (found?.isFile() && found.size <= MAX_BYTES)
      files.set(path, await readFile(onDisk).catch(() => Buffer.alloc(0)));
  }
  return files;
}
