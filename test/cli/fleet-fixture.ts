/** A small fleet for the tests of `skerry`. All keys and dates are fixed. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runSkerry } from "../../cli/program.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ed25519FromSeed, formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import type { Journal } from "../../shared/ports.ts";
import { createRepository } from "../lab/git/repository.ts";

const NOW = Date.parse("2026-11-21T08:00:00Z");
const DIGEST = `sha256:${"a1".repeat(32)}`;

export const BUNDLE_YAML = `kind: BundleSource/v1
name: pos
version: 1.4.2
content: { manifests: manifests }
scope: [{ sites: { ring: lab } }, { sites: { role: store }, after: 24h }]
`;

export const TILL_YAML = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: till
  namespace: shop
spec:
  replicas: 2
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec:
      containers:
        - name: till
          image: registry.example.com/till:1.4.2@${DIGEST}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: till, namespace: shop }
data: { greeting: "yes" }
`;

export const ROOT_YAML = `fleet: demo
keys: { ada: ada.pub, bob: bob.pub, hub: hub.pub }
roles:
  root: { keys: [ada, bob], threshold: 2 }
  site: { keys: [ada], threshold: 1 }
  assign: { keys: [hub], threshold: 1 }
hubs: [{ url: "mqtts://hub.example.com", ca: "" }]
bundles:
  - { pattern: pos, keys: [ada, bob], threshold: 2, epoch: 1, namespaces: [shop], kinds: ["*", "*.apps"] }
`;

const key = (seed: number) => ed25519FromSeed(Buffer.alloc(32, seed));

export const SITE_YAML = `id: s-0017
labels: { ring: lab, role: store }
bundles: ["*"]
reportKeys: ["${formatPublicKey(key(9).public)}"]
`;

export interface FleetFixture {
  /** The work tree. */
  folder: string;
  /** The bare repository that is `origin`. */
  origin: string;
  /** The folder of both, and of the keys `ada`, `bob`, `hub` and `eve` with their `.pub` files. */
  base: string;
  /** Runs `skerry` in the work tree. */
  skerry(...args: string[]): Promise<{ code: number; out: string[]; err: string[] }>;
  skerryWithJournal(journal: Journal, ...args: string[]): Promise<{ code: number; out: string[]; err: string[] }>;
  git(...args: string[]): string;
  write(file: string, content: string): Promise<void>;
  commit(subject: string): void;
  remove(): Promise<void>;
}

/** Has a signed root and a committed bundle. Nothing is built or published. */
export function fleetFixture(rootYaml = ROOT_YAML): Promise<FleetFixture> {
  return copyOfFleet(rootYaml, () => makeFleet(rootYaml));
}

/**
 * Hundreds of tests need a fleet, and making one starts dozens of processes. So all tests that ask
 * for the same `name` get a copy of one fleet.
 */
export async function copyOfFleet(name: string, make: () => Promise<FleetFixture>): Promise<FleetFixture> {
  const templates = process.env["SKERRY_TEST_TEMPLATES"];
  if (templates === undefined) return await make();
  const template = join(templates, sha256Hex(Buffer.from(name)));
  if (!existsSync(template)) {
    const made = await make();
    await rename(made.base, template).catch(async (error: unknown) => {
      if (!existsSync(template)) throw error;
      await made.remove();
    });
  }
  const base = await mkdtemp(join(tmpdir(), "skerry-fleet-"));
  await cp(template, base, { recursive: true, preserveTimestamps: true });
  const fleet = fleetIn(base);
  fleet.git("remote", "set-url", "origin", fleet.origin);
  return fleet;
}

async function makeFleet(rootYaml: string): Promise<FleetFixture> {
  const base = await mkdtemp(join(tmpdir(), "skerry-fleet-"));
  const origin = createRepository(base, "origin.git");
  const fleet = fleetIn(base);
  const { folder, git, skerry, write, commit } = fleet;
  execFileSync("git", ["init", "--quiet", "--initial-branch=main", folder]);
  git("remote", "add", "origin", origin);
  for (const [name, seed] of Object.entries({ ada: 1, bob: 2, hub: 3, eve: 4 })) {
    await writeFile(join(base, name), formatEd25519(key(seed)), { mode: 0o600 });
    await writeFile(join(base, `${name}.pub`), `${formatPublicKey(key(seed).public)} ${name}\n`);
  }
  await writeFile(join(base, "root.yaml"), rootYaml);
  await writeFile(join(base, "site.yaml"), SITE_YAML);
  await skerry("root", "init", "--from", "../root.yaml");
  await skerry("root", "sign", "--key", "../ada");
  await skerry("root", "sign", "--key", "../bob");
  await write("bundles/pos/bundle.yaml", BUNDLE_YAML);
  await write("bundles/pos/manifests/till.yaml", TILL_YAML);
  commit("a fleet");
  return fleet;
}

/** Uses an existing folder, such as a copy of another fleet. */
export function fleetIn(base: string): FleetFixture {
  const folder = join(base, "fleet");
  const git = (...args: string[]) => execFileSync("git", ["-C", folder, ...args], { env: gitEnvironment() }).toString();
  const skerryWithJournal = async (journal: Journal, ...args: string[]) => {
    const [out, err]: string[][] = [[], []];
    const environment = {
      folder,
      now: NOW,
      print: (line: string) => out?.push(line),
      printError: (line: string) => err?.push(line),
    };
    return { code: await runSkerry(args, { ...environment, journal }), out: out ?? [], err: err ?? [] };
  };
  const write = async (file: string, content: string) => {
    await mkdir(dirname(join(folder, file)), { recursive: true });
    await writeFile(join(folder, file), content);
  };
  return {
    base,
    folder,
    origin: join(base, "origin.git"),
    skerry: (...args) => skerryWithJournal(() => {}, ...args),
    skerryWithJournal,
    git,
    write,
    commit: (subject) => {
      git("add", "--all");
      git("commit", "--quiet", "--allow-empty", "-m", subject);
    },
    // A command that failed may have left git processes that still write.
    remove: () => rm(base, { recursive: true, maxRetries: 10 }),
  };
}

/** Builds the current commit, and signs it with both keys. */
export async function buildAndSign(fleet: FleetFixture, version: string): Promise<void> {
  for (const args of [
    ["bundle", "build", "bundles/pos"],
    ["bundle", "sign", `pos@${version}`, "--key", "../ada"],
    ["bundle", "sign", `pos@${version}`, "--key", "../bob"],
  ]) {
    const { code, err } = await fleet.skerry(...args);
    if (code !== 0) throw new Error(err.join("\n"));
  }
}

function gitEnvironment() {
  const identity = { NAME: "Lab", EMAIL: "lab@example.com", DATE: "2026-11-20T12:00:00Z" };
  const variables = (role: string) => Object.entries(identity).map(([key, value]) => [`GIT_${role}_${key}`, value]);
  return { ...process.env, ...Object.fromEntries([...variables("AUTHOR"), ...variables("COMMITTER")]) };
}
