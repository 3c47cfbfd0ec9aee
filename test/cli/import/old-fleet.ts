/** Sets up an old repository next to a fleet, for tests of `skerry import` with the real tools. */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { afterAll, beforeAll, beforeEach, vi } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { formatAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { openValue } from "../../../shared/crypto/sealed-value.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { pathWithBuiltTools } from "../../k8s/build-tools.ts";
import { prebuiltFolder } from "../../k8s/prebuilt.ts";
import { boxOf } from "../../support/fleet.ts";
import { DIGEST } from "../build/chart-fleet.ts";
import { ADA } from "../release/release-fleet.ts";
import { operator, secretFleet } from "../secrets/secret-fleet.ts";

const KEY = boxOf("the old repository");
export const SOPS_AGE_KEY: string = formatAgeIdentity(KEY);
export const ENCRYPT: string = `sops encrypt --in-place --age ${KEY.recipient}`;
export const ENCRYPT_SECRET: string = `${ENCRYPT} --encrypted-regex '^(data|stringData)$'`;

/** Puts the tools on the PATH for the tests of a file, or skips them. */
export function useImportTools(): void {
  const folders = [prebuiltFolder("go-sops", process.env), prebuiltFolder("flux", process.env), pathWithBuiltTools()];
  beforeAll(() => void vi.stubEnv("PATH", folders.join(delimiter)));
  beforeEach(async ({ skip }) => {
    for (const tool of ["helm", "kustomize", "sops", "flux"])
      if ((await findTool([tool])) === null) skip(`${tool} is not on the PATH`);
  });
  afterAll(() => void vi.unstubAllEnvs());
}

export function object(kind: string, name: string, rest = "", metadata = "namespace: shop"): string {
  const [own, apiVersion = "v1"] = kind.split(" ");
  return `---\napiVersion: ${apiVersion}\nkind: ${own}\nmetadata: { name: ${name}, ${metadata} }\n${rest}\n`;
}

export function workload(name: string, container = "", metadata = "namespace: shop"): string {
  const spec = `spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers: [{ name: main, image: "registry.example.com/till:1@${DIGEST}", ${container} }]`;
  return object("Deployment apps/v1", name, spec, metadata);
}

export const OWN_SOURCE = "sourceRef: { kind: GitRepository, name: flux-system, namespace: flux-system }";

export function kustomization(name: string, path: string, settings = ""): string {
  const spec = `spec:\n  interval: 10m\n  prune: true\n  path: ./${path}\n  ${OWN_SOURCE}\n  ${settings}`;
  return object("Kustomization kustomize.toolkit.fluxcd.io/v1", name, spec, "namespace: flux-system");
}

export function helmRelease(name: string, settings: string, metadata?: string): string {
  return object("HelmRelease helm.toolkit.fluxcd.io/v2", name, `spec:\n  interval: 10m\n  ${settings}`, metadata);
}

export const OWN_REPOSITORY = 'repoURL: "https://localhost/shops/gitops.git"';
export const DESTINATION = "project: default, destination: { name: in-cluster, namespace: shop }";

export function application(name: string, settings: string, metadata = ""): string {
  return object("Application argoproj.io/v1alpha1", name, `spec: { ${DESTINATION}, ${settings} }`, metadata);
}

/** Returns the objects of a YAML stream by `Kind name`, without the marks of Flux and Skerry. */
export function byName(yaml: string): Record<string, KubeObject> {
  const withoutMarks = (key: string, value: unknown): unknown =>
    /^(?:skerry\.dev|kustomize\.toolkit\.fluxcd\.io)\//.test(key) ||
    (/^(?:labels|annotations)$/.test(key) && JSON.stringify(value) === "{}")
      ? undefined
      : value;
  const objects = parseAllDocuments(yaml, { version: "1.1" }).flatMap(
    (each) => JSON.parse(JSON.stringify(each), withoutMarks) ?? [],
  );
  return Object.fromEntries(objects.map((each: KubeObject) => [`${each.kind} ${each.metadata.name}`, each]));
}

export function writeFiles(folder: string, files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

export async function oldFleet(files: Record<string, string>) {
  const { fleet, recordOf } = await secretFleet();
  const old = join(fleet.base, "old");
  const env = { PATH: process.env["PATH"] ?? "", HOME: fleet.base, SOPS_AGE_KEY };
  const ada = operator(fleet, "ada", env);
  const write = (some: Record<string, string>): void => writeFiles(old, some);
  write(files);
  return {
    fleet,
    write,
    /** Runs a script in the old repository. */
    sh: (script: string) => execFileSync("sh", ["-ec", script], { cwd: old, env, stdio: "pipe" }).toString(),
    ada,
    withoutKey: operator(fleet, "bob", { PATH: env.PATH }),
    settings: (bundle: string) => parse(fleet.read(`bundles/${bundle}/bundle.yaml`)),
    /** Returns the settings after the user has uncommented `requires`. */
    laterSettings: (bundle: string) => parse(fleet.read(`bundles/${bundle}/bundle.yaml`).replaceAll(/^# /gm, "")),
    /** Runs the commands that an import has printed. */
    follow: async (output: string) => {
      for (const line of output.match(/(?<=^ {2}skerry ).*/gm) ?? [])
        await ada.ok([...line.replace("FILE", "../bob").split(" "), ...ADA]);
    },
    atSite: async (bundle: string, site = "s-1") =>
      byName((await fleet.ok("bundle", "render", `${bundle}@1.0.0`, "--site", site)).join("\n---\n")),
    secretsAtSite: (bundle: string, site = "s-1") =>
      Object.fromEntries(
        Object.entries(sealedValuesOf(recordOf(site), bundle)).map(([name, { sealed }]) => [
          name,
          openValue(sealed, { site, bundle, name }, boxOf(site)),
        ]),
      ),
  };
}
