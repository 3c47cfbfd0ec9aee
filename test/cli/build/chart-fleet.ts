/** A fleet for tests that build with the real helm and kustomize. */
import { readFileSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, vi } from "vitest";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { pathWithBuiltTools } from "../../k8s/build-tools.ts";
import { type FleetFixture, fleetFixture, ROOT_YAML, SITE_YAML } from "../fleet-fixture.ts";

export const DIGEST: string = `sha256:${"a1".repeat(32)}`;

export interface BuildResult {
  code: number;
  err: string[];
  manifest: BundleManifest | null;
  objects: KubeObject[];
}

export interface ChartFleet {
  fleet(): FleetFixture;
  /** Builds a bundle of only these files. */
  build(files: Record<string, string>): Promise<BuildResult>;
  renderFor(site: string): Promise<KubeObject[]>;
}

/** Puts helm and kustomize on the PATH for the tests of a file, or skips them. */
export function useBuildTools(): void {
  beforeAll(() => void vi.stubEnv("PATH", pathWithBuiltTools()));
  beforeEach(async ({ skip }) => {
    for (const tool of ["helm", "kustomize"]) if ((await findTool([tool])) === null) skip(`${tool} is not on the PATH`);
  });
  afterAll(() => void vi.unstubAllEnvs());
}

/** `sites`: the labels of each site, as YAML. */
export function useChartFleet(sites: Record<string, string>, rootYaml = ROOT_YAML): ChartFleet {
  let fleet: FleetFixture;
  useBuildTools();
  beforeAll(async () => {
    fleet = await fleetFixture(rootYaml);
    for (const [id, labels] of Object.entries(sites)) {
      const site = SITE_YAML.replace("s-0017", id).replace(/labels: .*/, `labels: ${labels}`);
      await writeFile(join(fleet.base, "site.yaml"), site);
      await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
    }
    return () => fleet.remove();
  });
  const built = (path: string) => JSON.parse(readFileSync(join(fleet.folder, ".skerry/pos/1.4.2", path), "utf8"));
  return {
    fleet: () => fleet,
    build: async (files) => {
      for (const folder of ["bundles", ".skerry"])
        await rm(join(fleet.folder, folder), { recursive: true, force: true });
      for (const [path, text] of Object.entries(files)) await fleet.write(join("bundles/pos", path), text);
      fleet.commit("content");
      const { code, err } = await fleet.skerry("bundle", "build", "bundles/pos");
      const manifest: BundleManifest | null = code === 0 ? built("bundle.json") : null;
      return { code, err, manifest, objects: manifest?.files.map(({ path }) => built(`files/${path}`)) ?? [] };
    },
    renderFor: async (site) => {
      const { out, err } = await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", site);
      expect(err).toEqual([]);
      return out.map((line) => JSON.parse(line));
    },
  };
}

export function bundleYaml(content: string, more = ""): string {
  return `kind: BundleSource/v1\nname: pos\nversion: 1.4.2\ncontent: { ${content} }\nscope: [{ sites: {} }]\n${more}\n`;
}

export function chartYaml(name: string, version = "1.0.0"): string {
  return `apiVersion: v2\nname: ${name}\nversion: ${version}\n`;
}

export function chart(
  template: string,
  values: string,
  more = "",
  content = "values: values.yaml",
): Record<string, string> {
  return {
    "bundle.yaml": bundleYaml(`helm: chart, namespace: shop, ${content}`, more),
    "chart/Chart.yaml": chartYaml("till"),
    "chart/templates/all.yaml": template,
    "values.yaml": values,
  };
}

export function configMap(data: string, name = "till"): string {
  return `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\ndata:\n  ${data}\n`;
}

export function job(metadata: string, image = `registry.example.com/till:1@${DIGEST}`): string {
  const spec = `{ template: { spec: { restartPolicy: Never, containers: [{ name: a, image: "${image}" }] } } }`;
  return `apiVersion: batch/v1\nkind: Job\nmetadata: { ${metadata} }\nspec: ${spec}\n`;
}

export function deployment(name: string, podMetadata = "", image = `registry.example.com/till:1@${DIGEST}`): string {
  return `apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} }, ${podMetadata} }
    spec: { containers: [{ name: a, image: "${image}" }] }
`;
}
