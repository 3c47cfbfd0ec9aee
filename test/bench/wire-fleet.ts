/**
 * A fleet that `skerry` built: ten bundles, one of them with 2,000 files, and sites in all 16
 * branches of records.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SiteIdentity } from "../../agent/sources/trust.ts";
import { runSkerry } from "../../cli/program.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ed25519FromSeed, formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { createRepository } from "../lab/git/repository.ts";

export const FILES = 2_000;
export const SITE = "s-0";

interface EmptyFleet {
  dir: string;
  /** The folder with `origin.git`. */
  served: string;
  mirror: string;
  /** Of all sites. */
  reportKey: string;
  skerry(...args: string[]): Promise<void>;
  /** Commits the source of a version, with one object for each greeting. */
  commit(bundle: string, version: string, greetings: readonly string[]): void;
  remove(): void;
}

export interface WireFleet extends EmptyFleet {
  identity: SiteIdentity;
  /**
   * Changes one line of one of the 2,000 objects and publishes the next version to Git and mirror.
   * Returns the version.
   */
  update(): Promise<string>;
}

/** With a root and sites, and without bundles. */
export async function emptyFleet(): Promise<EmptyFleet> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-wire-"));
  const [folder, served, mirror] = [join(dir, "fleet"), join(dir, "served"), join(dir, "mirror")];
  mkdirSync(served);
  const origin = createRepository(served, "origin.git");
  const who = { NAME: "Lab", EMAIL: "lab@example.com" };
  const env = Object.fromEntries(
    ["AUTHOR", "COMMITTER"].flatMap((role) =>
      Object.entries(who).map(([what, value]) => [`GIT_${role}_${what}`, value]),
    ),
  );
  const git = (...args: string[]) =>
    execFileSync("git", ["-C", folder, ...args], { env: { ...process.env, ...env } }).toString();
  const skerry = async (...args: string[]) => {
    const said: string[] = [];
    const world = { folder, now: Date.now(), print: () => {}, printError: (line: string) => said.push(line) };
    if ((await runSkerry(args, world)) !== 0) throw new Error(`skerry ${args.join(" ")}: ${said.join("\n")}`);
  };
  const [owner, report] = [1, 9].map((seed) => ed25519FromSeed(Buffer.alloc(32, seed)));
  if (owner === undefined || report === undefined) throw new Error("two keys");
  writeFileSync(join(dir, "ada"), formatEd25519(owner), { mode: 0o600 });
  writeFileSync(join(dir, "ada.pub"), formatPublicKey(owner.public));
  execFileSync("git", ["init", "--quiet", "--initial-branch=main", folder]);
  git("remote", "add", "origin", origin);
  const role = "{ keys: [ada], threshold: 1 }";
  writeFileSync(
    join(dir, "root.yaml"),
    `fleet: demo\nkeys: { ada: ada.pub }\nroles: { root: ${role}, site: ${role}, assign: ${role}, head: ${role} }\n` +
      `head: { freshFor: 2d }\nhubs: []\nbundles:\n` +
      '  - { pattern: "*", keys: [ada], threshold: 1, epoch: 1, namespaces: [shop], kinds: ["*"] }\n',
  );
  await skerry("root", "init", "--from", "../root.yaml");
  await skerry("root", "sign", "--key", "../ada");
  for (const id of oneSiteAGroup()) {
    const record = `id: ${id}\nlabels: { ring: lab }\nbundles: ["*"]\nreportKeys: ["${formatPublicKey(report.public)}"]\n`;
    writeFileSync(join(dir, "site.yaml"), record);
    await skerry("site", "sign", "../site.yaml", "--key", "../ada");
  }
  const commit = (bundle: string, version: string, greetings: readonly string[]) => {
    mkdirSync(join(folder, "bundles", bundle, "manifests"), { recursive: true });
    writeFileSync(
      join(folder, "bundles", bundle, "bundle.yaml"),
      `kind: BundleSource/v1\nname: ${bundle}\nversion: ${version}\ncontent: { manifests: manifests }\nscope: [{ sites: {} }]\n`,
    );
    const objects = greetings.map((greeting, index) => object(index, greeting));
    writeFileSync(join(folder, "bundles", bundle, "manifests", "all.yaml"), objects.join("---\n"));
    git("add", "--all");
    git("commit", "--quiet", "-m", `${bundle} ${version}`);
  };
  return {
    dir,
    served,
    mirror,
    reportKey: formatPublicKey(report.public),
    skerry,
    commit,
    remove: () => rmSync(dir, { recursive: true, force: true }),
  };
}

export async function wireFleet(): Promise<WireFleet> {
  const fleet = await emptyFleet();
  const { skerry, commit, mirror } = fleet;
  const publish = async (bundle: string, version: string, greetings: readonly string[]) => {
    commit(bundle, version, greetings);
    await skerry("bundle", "build", `bundles/${bundle}`);
    await skerry("bundle", "sign", `${bundle}@${version}`, "--key", "../ada");
    await skerry("bundle", "publish", `${bundle}@${version}`);
    await skerry("bundle", "publish", `${bundle}@${version}`, "--to", mirror);
  };
  for (let index = 1; index < 10; index += 1) {
    for (const version of ["1.0.0", "1.0.1"]) await publish(`bundle-${index}`, version, [`hello ${index}`, version]);
  }
  let patch = -1;
  const greetings = Array.from({ length: FILES }, (_, index) => `hello ${index}`);
  const update = async () => {
    patch += 1;
    greetings[(patch * 617) % FILES] = `changed in 1.0.${patch}`;
    await publish("pos", `1.0.${patch}`, greetings);
    return `1.0.${patch}`;
  };
  await update();
  const pinned = execFileSync("git", ["-C", join(fleet.served, "origin.git"), "show", "trust:root/1.json"]);
  const { reportKey } = fleet;
  const identity = { site: SITE, reportKey, box: "", rootDigest: sha256Hex(pinned), unseal: () => new Map() };
  return { ...fleet, identity, update };
}

/** One site for each branch of records. */
function oneSiteAGroup(): string[] {
  const groups = new Map<string, string>();
  for (let index = 0; groups.size < 16; index += 1) {
    const group = recordBranch(sha256Hex(Buffer.from(`s-${index}`)));
    if (!groups.has(group)) groups.set(group, `s-${index}`);
  }
  return [...groups.values()];
}

/** Large, and with random parts that compress as badly as a real manifest. */
function object(index: number, greeting: string): string {
  const token = sha256Hex(Buffer.from(`token ${index}`));
  return `apiVersion: v1
kind: ConfigMap
metadata: { name: till-${index}, namespace: shop, labels: { app: till, part: "p${index % 7}" } }
data: { greeting: "${greeting}", token: "${token}", config: "mode=retail\\nlane=${index}\\nprinter=epson-tm88\\n" }
`;
}
