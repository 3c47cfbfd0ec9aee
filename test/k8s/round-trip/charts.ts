/** Renders published versions of the charts that `examples/` use, with the values of the examples. */
import { execFile } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { isJsonObject, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { containersOf, podTemplatesOf } from "../../../shared/render/pod-template.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { sourcesOf } from "../build.ts";
import { PREBUILT, prebuilt } from "../prebuilt.ts";

const EXAMPLES = join(import.meta.dirname, "../../../examples");
const CLUSTER_WIDE = /^(?:Cluster|CustomResourceDefinition|APIService|Namespace)|(?:Class|WebhookConfiguration)$/;

/** These projects keep their chart in their Go module, so the tests need no chart repository. */
const IN_GO_MODULES: Readonly<Record<string, { module: string; folder: string; versions: string[] }>> = {
  "cert-manager": {
    module: "github.com/cert-manager/cert-manager",
    folder: "deploy/charts/cert-manager",
    versions: ["v1.19.6", "v1.21.0", "v1.21.1"],
  },
  "metrics-server": {
    module: "sigs.k8s.io/metrics-server",
    folder: "charts/metrics-server",
    versions: ["v0.8.0", "v0.8.1", "v0.9.0"],
  },
};

export interface Chart {
  example: string;
  /** The oldest version comes first. */
  versions: readonly string[];
  folderOf(version: string): Promise<string>;
}

/** The folder `more` has further charts, each version unpacked as `EXAMPLE/VERSION/`. */
export function chartsToUpgrade(more: string | undefined): Chart[] {
  const pinned = Object.entries(IN_GO_MODULES).map(([example, { module, folder, versions }]) => ({
    example,
    versions,
    folderOf: async (version: string) => withChartFile(join(await sourcesOf("charts", `${module}@${version}`), folder)),
  }));
  if (more === undefined) return pinned;
  const unpacked = readdirSync(more).map((example) => ({
    example,
    versions: readdirSync(join(more, example)).toSorted(new Intl.Collator("en", { numeric: true }).compare),
    folderOf: async (version: string) => join(more, example, version),
  }));
  return [...pinned, ...unpacked];
}

/** Older sources of cert-manager get their Chart.yaml only when they are released. */
function withChartFile(folder: string): string {
  if (existsSync(join(folder, "Chart.yaml"))) return folder;
  const copy = temporaryFile("chart");
  for (const file of ["templates", "values.yaml"]) cpSync(join(folder, file), join(copy, file), { recursive: true });
  cpSync(join(folder, "Chart.template.yaml"), join(copy, "Chart.yaml"));
  return copy;
}

function contentOf(example: string): { namespace: string; values?: string } {
  return parse(readFileSync(join(EXAMPLES, example, "bundle.yaml"), "utf8")).content;
}

export function namespaceOf({ example }: Chart): string {
  return contentOf(example).namespace;
}

/** Hooks are left out, because the examples switch them off or skip them. */
export async function renderChart(chart: Chart, version: string): Promise<KubeObject[]> {
  const { example } = chart;
  const { namespace, values } = contentOf(example);
  const args = ["template", example, await chart.folderOf(version), "--include-crds", "--no-hooks"];
  args.push("--namespace", namespace, "--kube-version", PREBUILT["kubernetes-server"]);
  if (values !== undefined) args.push("--values", join(EXAMPLES, example, values));
  const helm = join(await prebuilt("kubernetes-helm"), "helm");
  const { stdout } = await promisify(execFile)(helm, args, { maxBuffer: 2 ** 26 });
  // As in a build, the variables of scripts and dashboards become plain text.
  const text = stdout.replaceAll("${", () => "$${");
  const objects = readYamlAsKubectl(text, example).documents.flatMap(({ value }) =>
    isJsonObject(value) ? [value as KubeObject] : [],
  );
  for (const { kind, metadata } of objects) if (!CLUSTER_WIDE.test(kind)) metadata["namespace"] ??= namespace;
  return withImagesOf(version, objects);
}

/** Gives each image a digest that depends on `build`. No container runs, so any digest will do. */
export function withImagesOf(build: string, objects: readonly KubeObject[]): KubeObject[] {
  const copies = structuredClone([...objects]);
  for (const { container } of copies.flatMap(podTemplatesOf).flatMap(({ spec }) => containersOf(spec)))
    container["image"] = `${String(container["image"]).split("@")[0]}@sha256:${sha256Hex(Buffer.from(build))}`;
  return copies;
}
