/** This file runs `helm template` on a chart of a commit. */
import { join, posix } from "node:path";
import { parseAllDocuments, visit } from "yaml";
import type { VariableDeclaration } from "../../../shared/contract/documents/variable.ts";
import { AppError } from "../../../shared/errors.ts";
import { withDetails } from "../../error-details.ts";
import { type BundleFolder, isOutsideRepository, readCommittedText } from "../../git/repository.ts";
import type { BundleSource } from "../bundle-source.ts";
import { combineErrors, ErrorList } from "../error-list.ts";
import {
  type ChartFiles,
  readChartFiles,
  requireBoundedChartFile,
  sourceOf,
  withChangedTemplates,
} from "./chart-files.ts";
import { type HelmContent, withoutParents } from "./chart-source.ts";
import { apiArguments, withListedApisOnly } from "./helm-capabilities.ts";
import { type ConvertedHooks, convertHooks } from "./helm-hooks.ts";
import { inFixedOrder, mapActions } from "./helm-templates.ts";
import { hasVariable, refuseEncryptedValues } from "./helm-values.ts";
import { requireBoundedYaml } from "./input-limits.ts";
import { findLockedChart } from "./locked-chart.ts";
import { findTool, runTool } from "./run-tool.ts";
import { siteGroups } from "./site-groups.ts";
import { sharedValues } from "./source-paths.ts";
import { parseToolOutput, splitDocuments, stderrLines, toolError } from "./tool-output.ts";
import type { Rendering } from "./variants.ts";
import { type Workspace, withWorkspace } from "./workspace.ts";

/** This is the oldest supported Kubernetes. Newer releases accept its objects. */
export const KUBE_VERSION = "1.30";

/** Holds what all runs of Helm in one build have in common. */
export interface Chart {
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
  /** Names the archive of a chart that comes from a repository. */
  inputs: Record<string, string>;
  location: string;
  variables: Readonly<Record<string, VariableDeclaration>>;
  secretVariables: readonly string[];
}

export type Output = ConvertedHooks & { warnings: string[] };

/** Copies a chart and its values to a temporary folder, which exists while `work` runs. */
export async function withChart<T>(
  bundle: BundleFolder,
  content: HelmContent,
  { policy: { variables = {}, secretVariables = [] }, where }: BundleSource,
  work: (chart: Chart) => Promise<T>,
): Promise<T> {
  const location = where(`${content.at}/helm`);
  const helm = await findHelm(location);
  const { path, inputs } = await findChart(bundle, content, location);
  const texts = await readValuesFiles(bundle, content, path);
  const templates = await readChartFiles(bundle, posix.join(bundle.path, path));
  const [, minor = "", patch = ".0"] = /^v?(\d+\.\d+)(\.\d+)?$/.exec(content.kubeVersion ?? KUBE_VERSION) ?? [];
  const kubernetes = `v${minor}${patch}`;
  const chart = { helm, kubernetes, bundle, content, path, templates, texts, inputs, location };
  return await withWorkspace(
    bundle,
    sharedValues(bundle, content),
    (workspace) => work({ ...chart, workspace, variables, secretVariables }),
    (file, bytes) => {
      if (!isInChart(chart, file)) return bytes;
      requireBoundedChartFile(file, bytes);
      return withChangedTemplates(file, bytes, (text) => mapActions(text, withListedApisOnly));
    },
  );
}

function isInChart({ bundle, path }: Pick<Chart, "bundle" | "path">, file: string): boolean {
  return `${file}/`.startsWith(posix.join(bundle.path, path, "/"));
}

/**
 * Renders a copy of the chart as an upgrade. `change` rewrites its templates, also those in the
 * values, and these may use what `definition` defines.
 */
export function templateUpgrade(
  chart: Chart,
  values: readonly string[],
  change: (template: string) => string,
  definition = "",
): Promise<Output> {
  const { bundle, content, texts } = chart;
  const valuesFiles = new Set([...texts.keys()].map((file) => posix.join(bundle.path, file)));
  const changeTemplate = (text: string): string => {
    const changed = change(text);
    // A template in the values is run by `tpl`.
    const needsDefinition = changed !== text || /\btpl\b/.test(text);
    return mapActions(changed, withListedApisOnly) + (needsDefinition ? definition : "");
  };
  return withWorkspace(
    bundle,
    sharedValues(bundle, content),
    (workspace) => template({ ...chart, workspace }, values, content.apiVersions, ["--is-upgrade"]),
    (file, bytes) => {
      if (valuesFiles.has(file)) return withChangedTexts(bytes, change);
      return isInChart(chart, file) ? withChangedTemplates(file, bytes, changeTemplate) : bytes;
    },
  );
}

function withChangedTexts(yaml: Buffer, change: (text: string) => string): Buffer {
  if (!/^[^#\n]*\{\{.*\b(?:lookup|Revision)\b/m.test(yaml.toString())) return yaml;
  const documents = parseAllDocuments(yaml.toString(), { schema: "failsafe", uniqueKeys: false });
  if (documents.some(({ errors }) => errors.length > 0)) return yaml;
  for (const document of documents) {
    visit(document, {
      Scalar: (_, scalar) => {
        if (typeof scalar.value === "string") scalar.value = change(scalar.value);
      },
    });
  }
  return Buffer.from(documents.map((document) => document.toString({ lineWidth: 0 })).join(""));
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
 * Returns each list of values files that a site can have, with its sites. The shortest list comes
 * first.
 */
export function valuesByGroup(
  content: HelmContent,
  where: string,
): (Omit<Rendering, "files"> & { values: string[] })[] {
  const groups = siteGroups(content.groupValues, where).toSorted((a, b) => a.matching.length - b.matching.length);
  const byFolder = Map.groupBy(groups, ({ matching }) => matching.map(({ file }) => withoutParents(file)).join("/"));
  return [...byFolder].map(([folder, same]) => ({
    folder,
    selectors: same.map(({ sites }) => sites),
    values: [...content.values, ...(same[0]?.matching ?? [])].map(({ file }) => file),
  }));
}

export async function template(
  { helm, kubernetes, bundle, workspace, content, path, templates, texts, location }: Chart,
  values: readonly string[],
  apis: readonly string[] = content.apiVersions ?? [],
  flags: readonly string[] = [],
): Promise<Output> {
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
  // A deprecated chart works as before, and Helm does not say what could replace it.
  const warnings = stderrLines(stderr, workspace.content, bundle.path)
    .filter((line) => !/this chart is deprecated/i.test(line))
    .map((line) => `${location}: helm: ${line}`);
  const output = parseToolOutput({ documents, warnings }, location);
  const files = output.files.map((file) => ({ ...file, release: content.releaseName }));
  const converted = convertHooks(files, content.skipHooks);
  return {
    ...converted,
    faults: [...output.faults, ...converted.faults],
    warnings: output.warnings,
  };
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
): Promise<Map<string, string>> {
  const own = ownValuesOf(chart);
  const texts = new Map([[own, (await readCommittedText(bundle, `${bundle.path}/${own}`)) ?? ""]]);
  const errors = new ErrorList();
  for (const { file, where } of [...content.values, ...content.groupValues]) {
    const text = await errors.attempt(
      () => readRequired(bundle, file, where, "correct the path, or commit the file"),
      "",
    );
    texts.set(file, text);
  }
  for (const [file, text] of texts) {
    requireBoundedYaml(text, `${bundle.path}/${file}`);
    await errors.attempt(() => refuseEncryptedValues(text, `${bundle.path}/${file}`), undefined);
  }
  if (errors.sorted().length > 0) throw combineErrors(errors.sorted());
  return texts;
}

export function ownValuesOf(chart: string): string {
  return posix.join(chart, "values.yaml");
}

/** Helm names the template of each document in a comment: `# Source: <chart>/templates/x.yaml`. */
function templatePath(document: string, chart: string, templates: ChartFiles): string {
  const template = /^# Source: [^/\n]+\/(.+)$/m.exec(document)?.[1];
  return template === undefined ? `helm template ${chart}` : sourceOf(templates, chart, template);
}
