import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import type { Run } from "../../hub/rollout/model/run.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { commitFiles, createRepository } from "../lab/git/repository.ts";
import { startGitServer } from "../lab/git/server.ts";
import { filesOfBundle, keys, line, signedBundle, signedFiles, signedRoot, signedSite } from "../support/fleet.ts";
import { keyOf } from "./hub-site.ts";

export const SITES = ["s-1", "s-2", "s-3"];

const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: VERSION
sites: {}
`;
const WAVES = `waves:
  - { name: lab, sites: { ring: lab }, soak: 0s }
  - { name: rest, soak: 0s }
site: { deadline: 60s, offlineAfter: 30s, reportEvery: 1s }
`;

/** A served fleet repository, and configurations of hubs that follow it. */
export interface HubStage {
  root: SignedDocument;
  /** Configuration files, one for each port, all with the same store. */
  configs: readonly string[];
  /** Returns the digest. */
  publish(seq: number): string;
  deploy(version: string): void;
  stop(): Promise<void>;
}

export interface HubStageOptions {
  /** More lines of the configurations. */
  more?: readonly string[];
  /** Their setting for the API. */
  http?: string;
  /** Their setting for commit statuses. */
  status?: string;
  /** The first one is in the ring `lab`. */
  sites?: readonly string[];
  /** Of a rollout file. */
  waves?: string;
}

export async function stageHubs(
  dir: string,
  ports: readonly number[],
  { more = [], http = "{ port: 0 }", status, sites = SITES, waves = WAVES }: HubStageOptions = {},
): Promise<HubStage> {
  const served = join(dir, "served");
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const git = await startGitServer({ root: served });
  const root = signedRoot({ hubs: ports.map((port) => ({ url: `mqtt://127.0.0.1:${port}`, ca: "" })) });
  commitFiles(bare, "trust", signedFiles("root/1.json", root), "root");
  const branches = new Map<string, Record<string, string | Uint8Array>>();
  for (const id of sites) {
    const labels = { ring: id === sites[0] ? "lab" : "shop" };
    // The last site does not know its newest record yet.
    const number = id === sites.at(-1) ? 2 : 1;
    const record = signedSite({ id, number, labels, reportKeys: [line(keyOf(id))] });
    const branch = recordBranch(sha256Hex(Buffer.from(id)));
    branches.set(branch, { ...branches.get(branch), ...signedFiles(`sites/${id}.json`, record) });
  }
  for (const [branch, files] of branches) commitFiles(bare, branch, files, "records");
  const publish = (seq: number) => {
    const made = signedBundle({ seq });
    commitFiles(bare, "bundles/pos", filesOfBundle(made), `1.${seq - 1}.0`);
    return made.digest;
  };
  const deploy = (version: string) => {
    commitFiles(
      bare,
      "main",
      { "rollouts/pos.yaml": ROLLOUT.replace("VERSION", version) + waves },
      `Deploy ${version}`,
    );
  };
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign), { mode: 0o600 });
  const configs = ports.map((port, index) => {
    const config = join(dir, `hub-${index}.yaml`);
    const lines = [
      "fleet: shops",
      "dataDir: data",
      `root: { digest: ${sha256Hex(root.body)} }`,
      `repository: { git: "${git.url}/fleet.git"${status === undefined ? "" : `, status: ${status}`} }`,
      "poll: 1s",
      "assignKey: assign",
      `mqtt: { port: ${port} }`,
      `http: ${http}`,
      ...more,
      "",
    ];
    writeFileSync(config, lines.join("\n"));
    return config;
  });
  return { root, configs, publish, deploy, stop: () => git.stop() };
}

export function runsOf(dir: string): Run[] {
  return read<{ body: string }>(dir, "SELECT body FROM runs ORDER BY started_at").map(
    ({ body }) => JSON.parse(body) as Run,
  );
}

/** Returns no rows while the hub has not made its tables. */
export function read<Row>(dir: string, sql: string): Row[] {
  let database: Sqlite.Database | undefined;
  try {
    database = new Sqlite(join(dir, "data/hub.db"), { readonly: true, timeout: 2000 });
    return database.prepare<[], Row>(sql).all();
  } catch (error) {
    if (error instanceof Error && /no such table|unable to open|directory does not exist/.test(error.message))
      return [];
    throw error;
  } finally {
    database?.close();
  }
}
