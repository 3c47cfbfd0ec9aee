import { writeFile } from "node:fs/promises";
import { join, posix } from "node:path";
import type { VariableDeclaration } from "../../../shared/contract/documents/variable.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { allVariables } from "../../../shared/render/secret-variables.ts";
import { withDetails } from "../../error-details.ts";
import { type BundleFolder, isOutsideRepository, readCommittedText } from "../../git/repository.ts";
import type { BundleSource } from "../bundle-source.ts";
import { combineErrors, ErrorList } from "../error-list.ts";
import type { Harm } from "../harms.ts";
import { checkChartSecrets, withGuards } from "../secrets/chart-secrets.ts";
import {
  type ChartFiles,
  readChartFiles,
  requireBoundedChartFile,
  sourceOf,
  withChangedTemplates,
} from "./chart-files.ts";
import { type HelmContent, withoutParents } from "./chart-source.ts";
import type { ChartTrial } from "./chart-trial.ts";
import { setDefaultNamespace } from "./default-namespace.ts";
import { apiArguments, withListedApisOnly } from "./helm-capabilities.ts";
import { withSteadyClock } from "./helm-clock.ts";
import { doubleDollarWarnings, keepDoubleDollars } from "./helm-dollars.ts";
import { withEncodings } from "./helm-encodings.ts";
import { findGenerated, type GeneratedObjects } from "./helm-generated.ts";
import { type ConvertedHooks, convertHooks, hookOrderErrors, unusedSkipHookWarnings } from "./helm-hooks.ts";
import {
  inFixedOrder,
  mapActions,
  mayDifferInUpgrade,
  queriedApis,
  templateWarnings,
  usesTime,
} from "./helm-templates.ts";
import { installJobs } from "./helm-upgrade.ts";
import { hasVariable, refuseEncryptedValues, type Values, valuesFileWith } from "./helm-values.ts";
import { checkChartVariables } from "./helm-variables.ts";
import { requireBoundedYaml } from "./input-limits.ts";
import { findLockedChart } from "./locked-chart.ts";
import type { ObjectFile } from "./manifests.ts";
import { findTool, runTool, versionOf } from "./run-tool.ts";
import { siteGroups } from "./site-groups.ts";
import { sharedValues } from "./source-paths.ts";
import { staleSubcharts } from "./stale-subcharts.ts";
import { parseToolOutput, splitDocuments, stderrLines, toolError } from "./tool-output.ts";
import { findVariants, type Rendering, type Variant } from "./variants.ts";
import { type Workspace, withWorkspace } from "./workspace.ts";

/** This is the oldest supported Kubernetes. Newer releases accept its objects. */
export const KUBE_VERSION = "1.30";

/** Holds what all runs of Helm in one build have in common. */
interface Chart {
  helm: string;
  kubernetes: string;
  bundle: BundleFolder;
  workspace: Workspace;
  content: HelmContent;
  /** This is the chart's folder or archive, relative to bundle.yaml. */
  path: string;
  templates: ChartFiles;
  /** Holds the text of each values file, including the chart's own. */
  texts: ReadonlyMap<string, string>;
  location: string;
  variables: Readonly<Record<string, VariableDeclaration>>;
  secretVariables: readonly string[];
}

/** Runs `helm template` on a chart of the commit, for each group of sites with its own values. */
export async function renderHelm(
  bundle: BundleFolder,
  content: HelmContent,
  { policy: { variables = {}, secretVariables = [] }, clusterScoped, where }: BundleSource,
  delegatedKinds: readonly string[],
): Promise<{
  files: ObjectFile[];
  variants: Variant[];
  inputs: Record<string, string>;
  faults: AppError[];
  warnings: string[];
  harms: Harm[];
}> {
  const location = where(`${content.at}/helm`);
  const helm = await findHelm(location);
  const { path, inputs } = await findChart(bundle, content, location);
  const { texts, warnings } = await readValuesFiles(bundle, content, path);
  const templates = await readChartFiles(bundle, posix.join(bundle.path, path));
  const [, minor = "", patch = ".0"] = /^v?(\d+\.\d+)(\.\d+)?$/.exec(content.kubeVersion ?? KUBE_VERSION) ?? [];
  const kubernetes = `v${minor}${patch}`;
  const unknownApis = content.apiVersions === undefined ? queriedApis(templates) : [];
  return await withChartWorkspace(bundle, path, sharedValues(bundle, content), async (workspace) => {
    const version = await versionOf(
      { file: helm, args: ["version", "--template", "{{.Version}}"], home: workspace.home },
      /^\s*(v\d+\.\d+\S*)/,
    );
    const chart = {
      helm,
      kubernetes,
      bundle,
      workspace,
      content,
      path,
      templates,
      texts,
      location,
      variables,
      secretVariables,
    };
    const [renderings, trials, outputs]: [Rendering[], ChartTrial[], ConvertedHooks[]] = [[], [], []];
    const harms: Harm[] = [];
    const isCommitted = typeof content.chart === "string" && content.git === undefined;
    const faults = isCommitted ? staleSubcharts(templates, posix.join(bundle.path, path)) : [];
    const names = [...Object.keys(variables), ...secretVariables];
    for (const { folder, selectors, values } of valuesByGroup(content, where("/overlays"))) {
      const { output, generated } = await templateTwice(chart, values);
      faults.push(...output.faults, ...generated.faults);
      // An error here is not an error of the bundle, because the sites may not have these APIs.
      const withApis =
        unknownApis.length === 0 ? output : await template(chart, values, unknownApis).catch(() => output);
      if (generated.changing.length === 0)
        warnings.push(...missingObjectsWarning(output, withApis, unknownApis, location));
      // Some charts refuse an upgrade unless they can look up a password in the cluster.
      const asUpgrade = mayDifferInUpgrade(templates)
        ? await template(chart, values, content.apiVersions, ["--is-upgrade"]).catch(() => output)
        : output;
      harms.push(...installJobs(output.files, asUpgrade.files));
      outputs.push(output);
      const repeatable = withoutObjects(trialOf(chart, values, output), generated.changing);
      const trial = usesTime(templates) ? withSteadyClock(repeatable, (fault) => faults.push(fault)) : repeatable;
      const encoded = await withEncodings(trial, allVariables(variables, secretVariables));
      const guarded = await withGuards({ ...trial, files: encoded });
      trials.push({ ...trial, files: guarded.files });
      warnings.push(...guarded.warnings);
      const kept = output.files
        .filter((file) => !generated.secrets.includes(file))
        .map((file) => guarded.files[trial.files.indexOf(file)] ?? file);
      // A committed chart only gets a warning, because its text can be corrected and released
      // bundles depend on its result.
      if (isCommitted) warnings.push(...kept.flatMap((file) => doubleDollarWarnings(file, names)));
      const files = isCommitted ? kept : kept.map((file) => keepDoubleDollars(file, names));
      renderings.push({
        folder,
        selectors,
        files: withoutCopies(setDefaultNamespace(files, content.namespace, delegatedKinds, clusterScoped)),
      });
    }
    const checked = await checkChartVariables(trials, variables, where);
    const secrets = await checkChartSecrets(trials, secretVariables, where);
    const usedSkipHooks = outputs.flatMap((output) => output.usedSkipHooks);
    return {
      ...findVariants(renderings),
      harms,
      inputs: { helm: version, kubernetes, ...inputs },
      faults: [
        ...faults,
        ...hookOrderErrors(renderings.flatMap(({ files }) => files)),
        ...checked.faults,
        ...secrets.faults,
      ],
      warnings: [
        ...outputs.flatMap((output) => output.warnings),
        ...unusedSkipHookWarnings(content.skipHooks, usedSkipHooks, (pointer) => where(content.at + pointer)),
        ...templateWarnings(templates),
        ...warnings,
        ...checked.warnings,
        ...secrets.warnings,
      ],
    };
  });
}

function withChartWorkspace<T>(
  bundle: BundleFolder,
  chart: string,
  shared: readonly string[],
  work: (workspace: Workspace) => Promise<T>,
): Promise<T> {
  const folder = posix.join(bundle.path, chart, "/");
  const change = (template: string): string => mapActions(template, withListedApisOnly);
  return withWorkspace(bundle, shared, work, (path, bytes) => {
    if (!`${path}/`.startsWith(folder)) return bytes;
    requireBoundedChartFile(path, bytes);
    return withChangedTemplates(path, bytes, change);
  });
}

export async function findHelm(where: string): Promise<string> {
  const helm = await findTool(["helm"]);
  if (helm !== null) return helm;
  const fix = "install it: https://helm.sh/docs/intro/install";
  throw new AppError("config", "helm is not on the PATH", { where, fix });
}

async function findChart(
  bundle: BundleFolder,
  { chart, releaseName }: HelmContent,
  where: string,
): Promise<{ path: string; inputs: Record<string, string> }> {
  if (typeof chart === "string") {
    const fix = "correct the path, commit the chart, or name it as { repository, name, version }";
    await readRequired(bundle, `${chart}/Chart.yaml`, where, fix);
    return { path: chart, inputs: {} };
  }
  const { path, version, digest } = await findLockedChart(bundle, chart, where);
  return { path, inputs: { [`chart ${releaseName}`]: `${chart.repository}/${chart.name}:${version}@${digest}` } };
}

/**
 * Removes duplicates, because a dependency that a chart uses under two aliases renders its
 * definitions twice.
 */
function withoutCopies(files: readonly ObjectFile[]): ObjectFile[] {
  const byContent = Map.groupBy(files, ({ bytes, hook }) => `${hook?.when} ${Buffer.from(bytes).toString()}`);
  return [...byContent.values()].flatMap((copies) => copies.slice(0, 1));
}

/** An object that differs in each run says nothing about variables. */
function withoutObjects(trial: ChartTrial, changing: readonly ObjectFile[]): ChartTrial {
  if (changing.length === 0) return trial;
  const files = trial.files.filter((file) => !changing.includes(file));
  const names = new Set(files.map(({ object }) => formatRef(refOf(object))));
  const renderWith = async (values: Values): Promise<ObjectFile[]> =>
    (await trial.renderWith(values)).filter(({ object }) => names.has(formatRef(refOf(object))));
  return { ...trial, files, renderWith };
}

/**
 * Returns each list of values files that a site can have, with its sites. The shortest list comes
 * first.
 */
function valuesByGroup(content: HelmContent, where: string): (Omit<Rendering, "files"> & { values: string[] })[] {
  const groups = siteGroups(content.groupValues, where).toSorted((a, b) => a.matching.length - b.matching.length);
  const byFolder = Map.groupBy(groups, ({ matching }) => matching.map(({ file }) => withoutParents(file)).join("/"));
  return [...byFolder].map(([folder, same]) => ({
    folder,
    selectors: same.map(({ sites }) => sites),
    values: [...content.values, ...(same[0]?.matching ?? [])].map(({ file }) => file),
  }));
}

/**
 * If a new minute begins between two runs, a third run distinguishes the time from random values.
 */
async function templateTwice(
  chart: Chart,
  values: readonly string[],
): Promise<{ output: ConvertedHooks; generated: GeneratedObjects }> {
  const { templates, location } = chart;
  const [first, second] = [await template(chart, values), await template(chart, values)];
  const generated = findGenerated(first.files, second.files, templates, location);
  if (generated.changing.length === 0 || !usesTime(templates)) return { output: first, generated };
  const third = await template(chart, values);
  return { output: second, generated: findGenerated(second.files, third.files, templates, location) };
}

async function template(
  { helm, kubernetes, bundle, workspace, content, path, templates, texts, location }: Chart,
  values: readonly string[],
  apis: readonly string[] = content.apiVersions ?? [],
  flags: readonly string[] = [],
): Promise<ConvertedHooks> {
  const args = ["template", content.releaseName, join(workspace.content, path), "--include-crds", ...flags];
  args.push("--kube-version", kubernetes, "--namespace", content.namespace);
  args.push(...values.flatMap((file) => ["--values", join(workspace.content, file)]));
  args.push(...apiArguments(kubernetes, apis));
  const { stdout, stderr } = await runTool({ file: helm, args, home: workspace.home }).catch((error: unknown) => {
    const hasVariables = values.some((file) => hasVariable(texts.get(file) ?? "", "[A-Z][A-Z0-9_]*"));
    const groups = values.slice(content.values.length);
    const where = groups.length === 0 ? location : `${location}, with ${groups.join(" and ")}`;
    throw suggestFix(toolError(error, workspace.content, bundle.path, where), hasVariables);
  });
  const folder = posix.join(bundle.path, path);
  const documents = inFixedOrder(splitDocuments(stdout), templates).map((text) => ({
    path: templatePath(text, folder, templates),
    text,
  }));
  const warnings = stderrLines(stderr, workspace.content, bundle.path).map((line) => `${location}: helm: ${line}`);
  const output = parseToolOutput({ documents, warnings }, location);
  const files = output.files.map((file) => ({ ...file, release: content.releaseName }));
  const converted = convertHooks(files, content.skipHooks);
  return {
    ...converted,
    faults: [...output.faults, ...converted.faults],
    warnings: [...output.warnings, ...converted.warnings],
  };
}

function trialOf(chart: Chart, values: readonly string[], { files, faults }: ConvertedHooks): ChartTrial {
  const own = [ownValuesOf(chart.path), ...values].map((file) => ({ file, text: chart.texts.get(file) ?? "" }));
  const { variables, secretVariables } = chart;
  const names = [...Object.keys(variables), ...secretVariables];
  const renderWith = async (settings: Values): Promise<ObjectFile[]> => {
    const changed = own.filter(({ text }) => settings.size > 0 && names.some((name) => hasVariable(text, name)));
    try {
      for (const { file, text } of changed) {
        const withValues = valuesFileWith(text, `${chart.bundle.path}/${file}`, settings);
        await writeFile(join(chart.workspace.content, file), withValues);
      }
      const output = await template(chart, values);
      const added = output.faults.find((fault) => faults.every(({ message }) => message !== fault.message));
      if (added !== undefined) throw added;
      return output.files;
    } finally {
      for (const { file, text } of changed) await writeFile(join(chart.workspace.content, file), text);
    }
  };
  const withoutComments = own.map(({ text }) => text.replaceAll(/^\s*#.*$/gm, ""));
  const markers = new Map(names.map((name) => [name, `\${${name}}`]));
  return { valuesText: withoutComments.join("\n"), markers, secretVariables, files, renderWith };
}

function suggestFix(error: unknown, hasVariables: boolean): unknown {
  if (!(error instanceof Error)) return error;
  if (error.message.includes("requires kubeVersion")) {
    return withDetails(error, { fix: "set content.kubeVersion to the oldest Kubernetes of the bundle's sites" });
  }
  if (!hasVariables || !/got string|given: string|for comparison|wrong type for value/.test(error.message))
    return error;
  return withDetails(error, {
    fix: "the chart sees a variable as the text ${NAME}: if it needs a number or a boolean there, give each group of sites its own values file under overlays",
  });
}

async function readRequired(bundle: BundleFolder, file: string, where: string, fix: string): Promise<string> {
  const path = posix.join(bundle.path, file);
  const text = isOutsideRepository(path) ? null : await readCommittedText(bundle, path);
  if (text !== null) return text;
  throw new AppError("config", `there is no ${path} in the commit`, { where, fix });
}

async function readValuesFiles(
  bundle: BundleFolder,
  content: HelmContent,
  chart: string,
): Promise<{ texts: Map<string, string>; warnings: string[] }> {
  const own = ownValuesOf(chart);
  const texts = new Map([[own, (await readCommittedText(bundle, `${bundle.path}/${own}`)) ?? ""]]);
  const warnings: string[] = [];
  const errors = new ErrorList();
  for (const { file, where } of [...content.values, ...content.groupValues]) {
    const text = await errors.attempt(
      () => readRequired(bundle, file, where, "correct the path, or commit the file"),
      "",
    );
    texts.set(file, text);
    if (splitDocuments(text).length > 0) continue;
    warnings.push(`${where}: ${bundle.path}/${file} has no values, only comments or nothing at all`);
  }
  for (const [file, text] of texts) {
    requireBoundedYaml(text, `${bundle.path}/${file}`);
    await errors.attempt(() => refuseEncryptedValues(text, `${bundle.path}/${file}`), undefined);
  }
  if (errors.sorted().length > 0) throw combineErrors(errors.sorted());
  return { texts, warnings };
}

function ownValuesOf(chart: string): string {
  return posix.join(chart, "values.yaml");
}

/** Helm names the template of each document in a comment: `# Source: <chart>/templates/x.yaml`. */
function templatePath(document: string, chart: string, templates: ChartFiles): string {
  const template = /^# Source: [^/\n]+\/(.+)$/m.exec(document)?.[1];
  return template === undefined ? `helm template ${chart}` : sourceOf(templates, chart, template);
}

/** Names the objects that the chart only renders for clusters with certain APIs. */
function missingObjectsWarning(
  output: ConvertedHooks,
  withApis: ConvertedHooks,
  apis: readonly string[],
  where: string,
): string[] {
  const names = new Set(output.files.map(({ object }) => formatRef(refOf(object))));
  const missing = withApis.files.map(({ object }) => formatRef(refOf(object))).filter((name) => !names.has(name));
  if (missing.length === 0) return [];
  return [
    `${where}: the chart leaves out ${listFirst(missing, 5)}, because the sites may lack an API: ` +
      `list the APIs that they have under content.apiVersions, or [] for none: ${apis.join(", ")}`,
  ];
}
