import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { openValue } from "../../../shared/crypto/sealed-value.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { boxOf } from "../../support/fleet.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA, ONE_SIGNER, preparedFleet, type ReleaseFleet } from "../release/release-fleet.ts";

const REGIONS = { "s-1": "south", "s-2": "south", "s-3": "north" };
export const SET = ["secret", "set", "pos", "DB_PASSWORD"];

export const SECRET_YAML = `apiVersion: v1
kind: Secret
metadata: { name: db, namespace: shop }
stringData: { password: "\${DB_PASSWORD}" }
`;

/** A person with a home folder of their own, in the checkout of the fleet. */
export function operator(fleet: ReleaseFleet, name: string, env: Record<string, string> = {}) {
  const run = async (args: readonly string[], input = "") => {
    const [out, err]: [string[], string[]] = [[], []];
    const code = await runSkerry(args, {
      folder: fleet.folder,
      now: Date.parse("2026-11-21T08:00:00Z"),
      env: { HOME: join(fleet.base, `home-${name}`), ...env },
      print: (line) => void out.push(line),
      printError: (line) => void err.push(line),
      readHidden: () => Promise.resolve(Buffer.from(input)),
    });
    return { code, out: out.join("\n"), err: err.join("\n") };
  };
  return {
    run,
    /** Returns all output. */
    ok: async (args: readonly string[], input = "") => {
      const { code, out, err } = await run(args, input);
      expect(code, err).toBe(0);
      return `${err}\n${out}`;
    },
    /** Returns the error, and expects that nothing was pushed. */
    refused: async (args: readonly string[], input = "") => {
      const before = fleet.refs();
      const { code, err } = await run(args, input);
      expect([code === 0, fleet.refs()]).toEqual([false, before]);
      return err;
    },
    /** The words after `skerry` that give this person access. */
    grant: async () => ["secret", "grant", name, /age1\w+/.exec((await run(["secret", "key"])).out)?.[0] ?? ""],
  };
}

async function addSitesWithBoxes(fleet: ReleaseFleet, keys: readonly string[][]): Promise<void> {
  const [reportKeys] = readFileSync(join(fleet.base, "site.yaml"), "utf8").match(/^reportKeys.*/m) ?? [];
  for (const [id, region] of Object.entries(REGIONS)) {
    const box = boxOf(id).recipient;
    const draft = `id: ${id}\nlabels: { ring: lab, region: ${region} }\nbundles: [pos]\n${reportKeys}\nbox: ${box}\n`;
    await fleet.write(`sites/${id}.yaml`, draft);
  }
  const drafts = Object.keys(REGIONS).map((id) => `sites/${id}.yaml`);
  for (const key of keys) await fleet.ok("site", "sign", ...drafts, ...key);
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}secretVariables: [DB_PASSWORD]\n`);
  await fleet.write("bundles/pos/manifests/db.yaml", SECRET_YAML);
  fleet.commit("sites");
  fleet.git("push", "--quiet");
  await fleet.ok("publish");
}

/** Three published sites with box keys, and a bundle that declares DB_PASSWORD. */
export async function secretFleet(rootYaml = ONE_SIGNER, keys = [ADA]) {
  const fleet = await preparedFleet(rootYaml, `secrets ${keys.join()}`, (made) => addSitesWithBoxes(made, keys));
  const recordOf = (site: string) =>
    JSON.parse(fleet.pushed(recordBranch(sha256Hex(site)), `sites/${site}.json`)) as SiteRecord;
  /** What a box key finds in the published record of a site. */
  const valueAt = (site: string, box = boxOf(site), bundle = "pos"): string | null => {
    const sealed = sealedValuesOf(recordOf(site), bundle)["DB_PASSWORD"]?.sealed;
    return sealed === undefined ? null : openValue(sealed, { site, bundle, name: "DB_PASSWORD" }, box);
  };
  const values = () => Object.keys(REGIONS).map((site) => valueAt(site));
  return { fleet, ada: operator(fleet, "ada"), recordOf, valueAt, values };
}
