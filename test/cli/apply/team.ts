import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type Clone, PullRequests } from "../../lab/git/pull-requests.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, ONE_SIGNER, preparedFleet, type ReleaseFleet } from "../release/release-fleet.ts";

export const TILL = "bundles/pos/manifests/till.yaml";
export const SOURCE = "bundles/pos/bundle.yaml";
export const SOURCE_YAML = BUNDLE_YAML.replace(
  /scope.*/,
  "scope: [{ sites: {} }]\nvariables: { TILLS: { type: integer, default: 1 } }",
);

export function rolloutYaml(bundle: string, sites = "", more = ""): string {
  return `kind: Rollout/v1\nbundle: ${bundle}\nversion: 1.4.2\nsites: { ${sites} }\nwaves: [{ name: all }]\n${more}`;
}

export const replicas = (count: number) => (clone: Clone) => clone.edit(TILL, /replicas: \d+/, `replicas: ${count}`);
export const greeting = (text: string) => (clone: Clone) => clone.edit(TILL, /greeting: "\w+"/, `greeting: "${text}"`);

/** Puts a fleet behind pull requests. Ada's key signs everything, and Bob's only bundles. */
export function teamOf(fleet: ReleaseFleet) {
  const host = new PullRequests(fleet.origin, fleet.base);
  const key = (name: string): string[] => ["--key", join(fleet.base, name)];
  const apply = async (signer = "ada", code = 0): Promise<string> => {
    const outcome = await host.job().skerry("apply", ...key(signer));
    expect(outcome.code, outcome.text).toBe(code);
    return outcome.text;
  };
  return {
    fleet,
    host,
    key,
    apply,
    /** Merges a pull request, and runs the job. */
    ship: async (change: string | ((clone: Clone) => unknown)) => {
      const commit = host.merge(typeof change === "string" ? change : host.open(change));
      return { commit, text: await apply() };
    },
    versionIn: (rollout = "pos") => /^version: (.*)/m.exec(fleet.pushed("main", `rollouts/${rollout}.yaml`))?.[1],
  };
}

/** `pos` 1.4.2 is rolled out to s-1 in staging, and to s-2 and s-3 in production. */
export async function team(rootYaml = ONE_SIGNER) {
  const fleet = await preparedFleet(rootYaml, "applied", async (made) => {
    await made.write(SOURCE, SOURCE_YAML);
    await made.write("rollouts/pos.yaml", rolloutYaml("pos"));
    await addSites(made, { "s-1": "env: staging", "s-2": "env: prod", "s-3": "env: prod" });
    await made.ok("apply", ...ADA);
  });
  return teamOf(fleet);
}

/** Gives staging a file of its own. `released` lists the files that get the folder's versions. */
export function splitRollout(clone: Clone, released: string, ofProduction = ""): void {
  clone.write("rollouts/staging.yaml", rolloutYaml("pos", "env: staging"));
  clone.write("rollouts/pos.yaml", rolloutYaml("pos", "env: prod", ofProduction));
  clone.write(SOURCE, `${SOURCE_YAML}rollouts: [${released}]\n`);
}

/** Gives production to a copy of the folder, with another greeting. */
export function addHotfix(clone: Clone, version = "1.4.3-hotfix.1"): void {
  cpSync(join(clone.folder, "bundles/pos"), join(clone.folder, "bundles/pos-hotfix"), { recursive: true });
  clone.write("bundles/pos-hotfix/bundle.yaml", `${SOURCE_YAML.replace("1.4.2", version)}rollouts: [pos]\n`);
  clone.edit("bundles/pos-hotfix/manifests/till.yaml", "yes", "fixed");
}

/** Makes the edit of a rollout file that the text advises for this key. */
export const asAdvised = (text: string, key: "version" | "lane") => (clone: Clone) => {
  const [, line, file] = new RegExp(`write \`(${key}: \\S+)\` into (\\S+\\.yaml)`).exec(text) ?? [];
  if (file === undefined) throw new Error(`there is no advice about ${key} in: ${text}`);
  clone.edit(file, new RegExp(`${key}: .*\\n|$`), `${line}\n`);
};
