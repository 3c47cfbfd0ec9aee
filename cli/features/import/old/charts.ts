/**
 * This file renders a Helm release from the old tool's own inputs, as the reference of the proof.
 */

import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import satisfies from "semver/functions/satisfies.js";
import { validate } from "../../../../shared/contract/documents/validate.ts";
import { type AppError, messageOf } from "../../../../shared/errors.ts";
import { formatRef, type JsonObject, type KubeObject, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import {
  type ChartFiles,
  mappingIn,
  requireBoundedChartFile,
  textsIn,
  withChangedTemplates,
} from "../../../build/content/chart-files.ts";
import { type RepositoryChart, repositoryChart } from "../../../build/content/chart-source.ts";
import { apiArguments, withListedApisOnly } from "../../../build/content/helm-capabilities.ts";
import { findHelm, KUBE_VERSION } from "../../../build/content/helm-run.ts";
import { mapActions, queriedApis } from "../../../build/content/helm-templates.ts";
import { archivePath, digestOf, lockKeyOf } from "../../../build/content/locked-chart.ts";
import { runTool } from "../../../build/content/run-tool.ts";
import { splitDocuments } from "../../../build/content/tool-output.ts";
import type { LockedChart } from "../../../build/images/lock-file.ts";
import type { CliContext } from "../../../context.ts";
import { withDetails } from "../../../error-details.ts";
import { pullChart } from "../../../lock/pull-chart.ts";
import { CommitTree } from "../../repositories/commit-tree.ts";
import { selectChart } from "../../repositories/select-chart.ts";
import { Selection } from "../../repositories/selection.ts";
import { formatPlace, type Place, type Release } from "../application.ts";
import { cached } from "../cached.ts";
import { finding, gap } from "../findings.ts";
import { mentionedApis, presentApis, usedApis } from "./cluster-apis.ts";
import { isWithin, type OldFiles, OTHER_REPOSITORIES, parseObjects, pathOf } from "./files.ts";
import type { Variables } from "./variables.ts";

interface Chart {
  /** This folder or archive, and the paths of the files, are relative to bundle.yaml. */
  path: string;
  files: [path: string, bytes: Buffer][];
  locked: Record<string, LockedChart>;
}

export interface RenderedRelease extends Chart {
  release: Release;
  templates: ChartFiles;
  /** Holds all that Helm renders, and the same without the CRDs that the old tool skips. */
  rendered: KubeObject[];
  wanted: KubeObject[];
  kubeVersion: string;
  apiVersions: string[];
  notes: AppError[];
}

export class Charts {
  /** Holds the folders of the checkout whose charts a release has used. */
  readonly usedFolders = new Set<string>();
  readonly #files: OldFiles;
  readonly #variables: Variables;
  readonly #env: CliContext["env"];
  readonly #pulled = new Map<string, ReturnType<typeof pullChart>>();
  readonly #rendered = new Map<string, Promise<RenderedRelease>>();
  readonly #charts = new Map<string, Chart>();
  readonly #texts = new Map<Chart, ChartFiles>();
  readonly #usedApis: ReadonlySet<string>;

  constructor(files: OldFiles, variables: Variables, env: CliContext["env"]) {
    this.#files = files;
    this.#variables = variables;
    this.#env = env;
    this.#usedApis = usedApis(files);
  }

  /** Helm runs only once for clusters that give a chart the same values. */
  async render(release: Release): Promise<RenderedRelease> {
    if (typeof release.chart === "string") this.usedFolders.add(release.chart);
    const key = JSON.stringify({ ...release, values: release.values.map(({ values }) => values) });
    return { ...(await cached(this.#rendered, key, () => this.#render(release))), release };
  }

  async #render(release: Release): Promise<RenderedRelease> {
    const key = JSON.stringify([release.chart, release.name, release.withoutDefaults]);
    const chart = this.#charts.get(key) ?? (await this.#read(release));
    this.#charts.set(key, chart);
    const texts = cached(this.#texts, chart, () => {
      for (const [path, bytes] of chart.files) requireBoundedChartFile(path, bytes);
      return new Map(chart.files.flatMap(([path, bytes]) => textsIn(path, bytes, 0)));
    });
    const kubeVersion = lowestKubernetes(mappingIn(texts.get(`${chart.path}/Chart.yaml`)));
    const home = await mkdtemp(join(this.#files.home, "chart-"));
    const template = await this.#prepare(release, chart, kubeVersion, home);
    const [queried, mentioned] = [queriedApis(texts), mentionedApis(texts)];
    const assumed = presentApis(mentioned, this.#usedApis, []);
    const first = await template(assumed, "--include-crds").catch((error: unknown) => {
      // A chart that refuses to render without an API proves that the clusters have that API.
      const demanded = mentioned.filter((api) => !assumed.includes(api) && messageOf(error).includes(api));
      if (demanded.length === 0) throw error;
      assumed.push(...demanded);
      return template(assumed, "--include-crds");
    });
    const apiVersions = [...new Set([...assumed, ...presentApis(mentioned, this.#usedApis, first)])].toSorted();
    const rendered = apiVersions.length === assumed.length ? first : await template(apiVersions, "--include-crds");
    const wanted = release.skipCrds ? await template(apiVersions) : rendered;
    const hasKeptCrds =
      release.keepsCrds === true &&
      rendered.some(({ kind }) => kind === "CustomResourceDefinition") &&
      (await template(apiVersions)).length < rendered.length;
    const unknown = queried.filter((api) => !apiVersions.includes(api));
    const names = new Set(rendered.map((object) => formatRef(refOf(object))));
    const withAll = unknown.length === 0 ? [] : await template([...apiVersions, ...unknown]).catch(() => []);
    const extra = withAll.map((object) => formatRef(refOf(object))).filter((name) => !names.has(name));
    await rm(home, { recursive: true });
    const message = `the chart also renders ${listFirst(extra, 3)} in a cluster that has ${unknown.join(" or ")}`;
    const notes: AppError[] =
      extra.length === 0
        ? []
        : [gap("the APIs of the clusters", release, message, "add your clusters' APIs to content.apiVersions")];
    for (const input of clusterInputs(texts)) {
      const why = `the chart uses ${input}, which may give another result in a cluster`;
      notes.push(gap(`the chart's use of ${input}`, release, why));
    }
    if (hasKeptCrds) {
      const why = "Flux does not upgrade the CRDs in the chart's folder crds/, but a site does";
      notes.push(finding(release, why, "read the dry run, because clusters may still have older CRDs"));
    }
    return { ...chart, release, templates: texts, rendered, wanted, kubeVersion, apiVersions, notes };
  }

  /** Writes the chart and its values into `home`, and returns a function that runs Helm there. */
  async #prepare(
    release: Release,
    chart: Chart,
    kubeVersion: string,
    home: string,
  ): Promise<(apis: readonly string[], ...flags: string[]) => Promise<KubeObject[]>> {
    const where = formatPlace(release);
    const file = await findHelm(where);
    for (const [path, bytes] of chart.files) {
      await mkdir(dirname(join(home, path)), { recursive: true });
      await writeFile(
        join(home, path),
        withChangedTemplates(path, bytes, (text) => mapActions(text, withListedApisOnly)),
      );
    }
    const kubernetes = `v${kubeVersion}.0`;
    const options = [`--namespace=${release.namespace}`, `--kube-version=${kubernetes}`, "--skip-tests"];
    for (const [index, { values }] of release.values.entries()) {
      await writeFile(join(home, `${index}.json`), JSON.stringify(this.#variables.resolve(values)));
      options.push(`--values=${index}.json`);
    }
    options.push(
      ...release.parameters.map(({ path, value, isString }) => `--set${isString ? "-string" : ""}=${path}=${value}`),
    );
    return async (apis, ...flags) => {
      const args = [
        "template",
        ...options,
        ...flags,
        ...apiArguments(kubernetes, apis),
        "--",
        release.name,
        `./${chart.path}`,
      ];
      const { stdout } = await runTool({ file, args, home }).catch((error: unknown) => {
        const unknown = this.#variables
          .usedIn([release.values, release.parameters])
          .filter(({ value }) => value === undefined);
        const names = unknown.map(({ name }) => name).join(", ");
        const hint =
          names && `; Helm got stand-ins for ${names}, so if the chart needs a real value, add --public NAME`;
        throw withDetails(error, { where, fix: `correct the values${hint}` });
      });
      // Some charts render their objects in a random order.
      return splitDocuments(stdout)
        .toSorted()
        .flatMap((text) => parseObjects(text, `${where} ${/^# Source: (.+)/m.exec(text)?.[1]}`));
    };
  }

  async #read(release: Release): Promise<Chart> {
    const { chart, name } = release;
    if (typeof chart === "string") {
      const path = `charts/${name}`;
      const files = await this.#copy(chart, path, release);
      return {
        path,
        files: files.filter(([file]) => !release.withoutDefaults || file !== `${path}/values.yaml`),
        locked: {},
      };
    }
    const { version, archive } = await this.#pull(chart, release);
    const path = archivePath(chart.name, version);
    return { path, files: [[path, archive]], locked: { [lockKeyOf(chart)]: { version, digest: digestOf(archive) } } };
  }

  /** Adds the dependencies that the old tool downloads, because a build uses no network. */
  async #copy(folder: string, to: string, place: Place): Promise<Chart["files"]> {
    const files = this.#files;
    files.original(pathOf(folder, "Chart.yaml"), place);
    const paths = files.below(isWithin(folder, ".") ? "." : OTHER_REPOSITORIES);
    const selection = new Selection(
      CommitTree.ofFiles(paths, (path) => files.bytes(path)),
      ".",
    );
    const missing = await selectChart(selection, folder, to);
    const copied = new Map(await selection.read());
    for (const dependency of missing) {
      const { version, archive } = await this.#pull(dependency.chart, place);
      copied.set(`${dependency.folder}/${dependency.chart.name}-${version}.tgz`, archive);
    }
    return [...copied];
  }

  #pull(chart: RepositoryChart, place: Place): ReturnType<typeof pullChart> {
    const pulled = this.#pulled.get(lockKeyOf(chart)) ?? pullChart(chart, this.#env, "");
    this.#pulled.set(lockKeyOf(chart), pulled);
    return pulled.catch((error: unknown) => Promise.reject(withDetails(error, { where: formatPlace(place) })));
  }
}

/** In an OCI registry, the name of a chart may be part of the address, or have folders itself. */
export function chartAt(url: string, name: string, version: string | undefined, place: Place): RepositoryChart {
  const [, repository, last] = /^(.*[^/])\/+([^/]+)\/*$/.exec(`${url.replace(/\/+$/, "")}/${name}`) ?? [];
  return validate(repositoryChart, { repository, name: last, version: version || "*" }, formatPlace(place));
}

/** Returns what the templates ask about the cluster, or about the release that runs there. */
function clusterInputs(templates: ChartFiles): Set<string> {
  const rendered = [...templates].filter(([path]) => /\/templates\/(?!NOTES\.txt$|tests\/)/.test(path));
  const actions = rendered.flatMap(([, text]) => text.match(/\{\{(?!-? *\/\*).*?\}\}/gs) ?? []);
  return new Set(
    actions.join().match(/\blookup(?=\s)|\.Capabilities\b|\.Release\.(?:IsInstall|IsUpgrade|Revision)\b/g),
  );
}

function lowestKubernetes({ kubeVersion }: JsonObject): string {
  const oldest = Number(KUBE_VERSION.split(".")[1]);
  const versions = Array.from({ length: 20 }, (_, index) => `1.${oldest + index}`);
  return (
    versions.find((each) => satisfies(`${each}.0`, String(kubeVersion ?? "*").replaceAll(",", " "))) ?? KUBE_VERSION
  );
}
