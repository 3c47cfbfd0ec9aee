import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { copyOfFleet, type FleetFixture, fleetFixture, fleetIn, ROOT_YAML } from "../fleet-fixture.ts";

/** Ada can sign everything alone. */
export const ONE_SIGNER = ROOT_YAML.replaceAll("threshold: 2", "threshold: 1");
export const ADA = ["--key", "../ada"];
export const BOB = ["--key", "../bob"];

export interface ReleaseFleet extends FleetFixture {
  /** Runs `skerry`, expects success, and returns its output. */
  ok(...args: string[]): Promise<string[]>;
  read(file: string): string;
  /** A file on a branch of origin. */
  pushed(branch: string, file: string): string;
  newest(bundle?: string): BundleManifest;
  /** All branches of origin with their commits. */
  refs(): string;
  /** Another person's or a pipeline's clone. */
  clone(name: string, ...options: string[]): ReleaseFleet;
}

/** With `main` at origin, and root.yaml in the repository. */
export function releaseFleet(rootYaml = ONE_SIGNER): Promise<ReleaseFleet> {
  return preparedFleet(rootYaml, "unchanged", async () => {});
}

/** The same fleet after more steps. Tests with the same root and `name` get copies of one result. */
export async function preparedFleet(
  rootYaml: string,
  name: string,
  prepare: (fleet: ReleaseFleet) => Promise<void>,
): Promise<ReleaseFleet> {
  const fleet = await copyOfFleet(`${name}\n${rootYaml}`, async () => {
    const made = await makeReleaseFleet(rootYaml);
    await prepare(made);
    return made;
  });
  onTestFinished(() => fleet.remove());
  // The index still has the inodes of the original files.
  fleet.git("update-index", "--refresh");
  return extend(fleet, fleet.origin);
}

async function makeReleaseFleet(rootYaml: string): Promise<ReleaseFleet> {
  const fleet = await fleetFixture(rootYaml);
  await fleet.write("root.yaml", `# Ask Ada before you change this.\n${rootYaml.replaceAll(/\w+\.pub/g, "../$&")}`);
  fleet.commit("the draft of the root");
  fleet.git("push", "--quiet", "--set-upstream", "origin", "main");
  return extend(fleet, fleet.origin);
}

function extend(fleet: FleetFixture, origin: string): ReleaseFleet {
  const atOrigin = (...args: string[]) => execFileSync("git", ["-C", origin, ...args]).toString();
  const pushed = (branch: string, file: string) => atOrigin("show", `${branch}:${file}`);
  return {
    ...fleet,
    origin,
    pushed,
    ok: async (...args) => {
      const { code, out, err } = await fleet.skerry(...args);
      expect(code, err.join("\n")).toBe(0);
      return out;
    },
    read: (file) => readFileSync(join(fleet.folder, file), "utf8"),
    newest: (bundle = "pos") => JSON.parse(pushed(`bundles/${bundle}`, "bundle.json")) as BundleManifest,
    refs: () => atOrigin("for-each-ref"),
    clone: (name, ...options) => {
      const base = join(fleet.base, name);
      mkdirSync(base);
      for (const key of ["ada", "bob"]) writeFileSync(join(base, key), readFileSync(join(fleet.base, key)));
      copyFileSync(join(fleet.base, "site.yaml"), join(base, "site.yaml"));
      execFileSync("git", ["clone", "--quiet", "--branch=main", ...options, `file://${origin}`, join(base, "fleet")]);
      return extend(fleetIn(base), origin);
    },
  };
}

/** Signs, pushes and publishes sites with these labels, which may run `pos`. */
export async function addSites(fleet: ReleaseFleet, sites: Record<string, string>, keys = [ADA]): Promise<void> {
  const [reportKeys] = readFileSync(join(fleet.base, "site.yaml"), "utf8").match(/^reportKeys.*/m) ?? [];
  for (const [id, labels] of Object.entries(sites)) {
    await fleet.write(
      `sites/${id}.yaml`,
      `id: ${id} # a comment\nlabels: { ${labels} }\nbundles: [pos]\n${reportKeys}\n`,
    );
  }
  for (const key of keys) await fleet.ok("site", "sign", ...Object.keys(sites).map((id) => `sites/${id}.yaml`), ...key);
  fleet.commit("sites");
  fleet.git("push", "--quiet");
  await fleet.ok("publish");
}

export const SIGNAGE_YAML = `apiVersion: v1
kind: ConfigMap
metadata: { name: screen, namespace: signage }
data: { text: hello }
`;

/** Returns the names that the refusals in a command's output offer to accept. */
export function harmsIn(output: string | readonly string[]): string[] {
  return [
    ...[output]
      .flat()
      .join("\n")
      .matchAll(/`--accept (\S+)`/g),
  ].map(([, name = ""]) => name);
}
