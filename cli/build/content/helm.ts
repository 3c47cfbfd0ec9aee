import { writeFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { allVariables } from "../../../shared/render/secret-variables.ts";
import type { BundleFolder } from "../../git/repository.ts";
import type { BundleSource } from "../bundle-source.ts";
import type { LeftOutObject } from "../checks/missing-apis.ts";
import type { Harm } from "../harms.ts";
import { checkChartSecrets, withGuards } from "../secrets/chart-secrets.ts";
import type { BundleContent, ReadOptions } from "./bundle-content.ts";
import { mappingIn } from "./chart-files.ts";
import type { HelmContent } from "./chart-source.ts";
import { type ChartTrial, counterpartOf } from "./chart-trial.ts";
import { setDefaultNamespace } from "./default-namespace.ts";
import { withSteadyClock } from "./helm-clock.ts";
import { doubleDollarWarnings, keepDoubleDollars } from "./helm-dollars.ts";
import { withEncodings } from "./helm-encodings.ts";
import { findGenerated, type GeneratedObjects } from "./helm-generated.ts";
import { hookOrderErrors } from "./helm-hooks.ts";
import { answersFor } from "./helm-lookups.ts";
import {
  type Chart,
  type Output,
  ownValuesOf,
  template,
  templateUpgrade,
  valuesByGroup,
  withChart,
} from "./helm-run.ts";
import { queriedApis, usesTime } from "./helm-templates.ts";
import { upgradeHarms } from "./helm-upgrade.ts";
import { hasVariable, type Values, valuesFileWith } from "./helm-values.ts";
import { checkChartVariables } from "./helm-variables.ts";
import type { ObjectFile } from "./manifests.ts";
import { versionOf } from "./run-tool.ts";
import { staleSubcharts } from "./stale-subcharts.ts";
import { findVariants, type Rendering } from "./variants.ts";

/** Runs `helm template` on a chart of the commit, for each group of sites with its own values. */
export function renderHelm(
  bundle: BundleFolder,
  content: HelmContent,
  source: BundleSource,
  { delegatedKinds, findsHarms }: ReadOptions,
): Promise<BundleContent> {
  const { clusterScoped, where } = source;
  return withChart(bundle, content, source, async (chart) => {
    const { helm, workspace, templates, variables, secretVariables } = chart;
    const version = await versionOf(
      { file: helm, args: ["version", "--template", "{{.Version}}"], home: workspace.home },
      /^\s*(v\d+\.\d+\S*)/,
    );
    const [renderings, trials, outputs]: [Rendering[], ChartTrial[], Output[]] = [[], [], []];
    const warnings: string[] = [];
    const harms: Harm[] = [];
    const leftOut: LeftOutObject[] = [];
    const isCommitted = typeof content.chart === "string" && content.git === undefined;
    const faults = isCommitted ? staleSubcharts(templates, posix.join(bundle.path, chart.path)) : [];
    const names = [...Object.keys(variables), ...secretVariables];
    for (const { folder, selectors, values } of valuesByGroup(content, where("/overlays"))) {
      const { output, generated } = await templateTwice(chart, values);
      faults.push(...output.faults, ...generated.faults);
      // A chart that differs in each run is refused anyway, and cannot be compared.
      if (findsHarms && generated.changing.length === 0) {
        leftOut.push(...(await leftOutObjects(chart, values, output)));
        harms.push(...(await harmsOfUpgrade(chart, values, output)));
      }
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
    return {
      ...findVariants(renderings),
      harms,
      leftOut,
      usedSkipHooks: outputs.flatMap((output) => output.usedSkipHooks),
      inputs: { helm: version, kubernetes: chart.kubernetes, ...chart.inputs },
      faults: [
        ...faults,
        ...hookOrderErrors(renderings.flatMap(({ files }) => files)),
        ...checked.faults,
        ...secrets.faults,
      ],
      warnings: [
        ...outputs.flatMap((output) => output.warnings),
        ...warnings,
        ...checked.warnings,
        ...secrets.warnings,
      ],
    };
  });
}

/** Finds the objects that the chart renders only for clusters with further APIs. */
async function leftOutObjects(chart: Chart, values: readonly string[], output: Output): Promise<LeftOutObject[]> {
  const { apiVersions } = chart.content;
  const listed = apiVersions ?? [];
  // Sites run k3s, which never has the APIs of OpenShift.
  const apis = queriedApis(chart.templates).filter((api) => !listed.includes(api) && !api.includes("openshift.io"));
  if (apis.length === 0) return [];
  // An error here is not an error of the bundle, because the sites may not have these APIs.
  const { files } = await template(chart, values, [...listed, ...apis]).catch(() => output);
  return files
    .filter((file) => counterpartOf(file, output.files) === undefined)
    .map(({ object }) => ({ object, apis, isAnswered: apiVersions !== undefined, where: chart.location }));
}

async function harmsOfUpgrade(chart: Chart, values: readonly string[], output: Output): Promise<Harm[]> {
  const { content, templates } = chart;
  const withAllHooks = ({ files, refused }: Output): ObjectFile[] => [...files, ...refused];
  const objectsIn = (each: Output) => withAllHooks(each).map(({ object }) => object);
  const texts = [...templates].filter(([path]) => !path.endsWith("NOTES.txt")).map(([, text]) => text);
  const defaults = chart.texts.get(ownValuesOf(chart.path)) ?? "";
  const given = values.map((file) => chart.texts.get(file)).join("\n");
  const charts = [...templates].filter(([path]) => path.endsWith("/Chart.yaml")).map(([, text]) => mappingIn(text));
  const { releaseName: release, namespace } = content;
  const compare = (installed: Output): Promise<Harm[]> =>
    upgradeHarms(withAllHooks(installed), {
      release,
      where: chart.location,
      texts: [...texts, defaults, given.replaceAll('\\"', '"')],
      versions: charts.flatMap(({ version, appVersion }) => [String(version), String(appVersion)]),
      answers: () =>
        answersFor({ release, namespace, objects: objectsIn(installed), templates: texts, defaults, values: given }),
      render: async (change, definition) => withAllHooks(await templateUpgrade(chart, values, change, definition)),
    });
  const harms = await compare(output);
  if (harms.length === 0 || !usesTime(templates)) return harms;
  // A new minute may have begun between the runs.
  const later = await template(chart, values);
  return equalJson(objectsIn(later), objectsIn(output)) ? harms : await compare(later);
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
 * If a new minute begins between two runs, a third run distinguishes the time from random values.
 */
async function templateTwice(
  chart: Chart,
  values: readonly string[],
): Promise<{ output: Output; generated: GeneratedObjects }> {
  const { templates, location } = chart;
  const [first, second] = [await template(chart, values), await template(chart, values)];
  const generated = findGenerated(first.files, second.files, templates, location);
  if (generated.changing.length === 0 || !usesTime(templates)) return { output: first, generated };
  const third = await template(chart, values);
  return { output: second, generated: findGenerated(second.files, third.files, templates, location) };
}

function trialOf(chart: Chart, values: readonly string[], { files, faults }: Output): ChartTrial {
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
