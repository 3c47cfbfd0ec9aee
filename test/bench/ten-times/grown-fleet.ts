/** This fleet has few sites, and grows in everything else. */
import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import { type AuditHead, chainRows, NO_ROWS } from "../../../shared/audit/chain.ts";
import type { AuditEntry } from "../../../shared/audit/entry.ts";
import { cacheFolder } from "../../k8s/build.ts";
import { BUNDLES, releaseOf, rollOut } from "../../lab/demo/retailer.ts";
import type { Release } from "../../lab/demo/retailer-repository.ts";
import { type SimulatedFleet, simulatedFleet } from "../../lab/demo/simulated-fleet.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { releasedPrograms } from "../../support/released-programs.ts";
import { BUNDLE } from "../retailer/desk.ts";
import { PEER, say } from "../retailer/saved-retailer.ts";

const SITES = 30;
/** `versions` are those of one bundle, and `secrets` those of another. */
export const USUAL = { bundles: 15, versions: 100, commits: 2_000, auditRows: 20_000, secrets: 6 } as const;

/** Returns a folder for `savedFleet`, with `factor` times the usual size. */
export async function grownFleet(factor: number): Promise<string> {
  const folder = join(cacheFolder(process.env), `grown-fleet-${factor}`);
  if (existsSync(join(folder, "sites.json"))) return folder;
  rmSync(folder, { recursive: true, force: true });
  const undo = new Undo();
  try {
    say(`making a fleet of ${factor} times the usual size`);
    const secrets = listOf(factor * USUAL.secrets, (number) => `PASSWORD_${number}`);
    const fleet = await simulatedFleet(SITES, undo, releasedPrograms(PEER, undo), secrets);
    await fill(fleet, factor);
    await fleet.save(folder);
    return folder;
  } finally {
    await undo.all();
  }
}

async function fill(fleet: SimulatedFleet, factor: number): Promise<void> {
  addCommits(fleet, factor * USUAL.commits);
  const newest = factor * USUAL.versions;
  for (let round = 1; round < newest; round += 1) await fleet.release("Change a setting", [releaseOf(BUNDLE, round)]);
  await fleet.restart(0, []);
  for (const site of fleet.sites) site.isInstant = true;
  await fleet.open(fleet.sites);
  const further = listOf(factor * USUAL.bundles - BUNDLES.length, furtherRelease);
  await rollOut(fleet, "Add the applications", [...BUNDLES.map((bundle) => releaseOf(bundle, newest)), ...further]);
  await rollOut(fleet, "Change a setting", [releaseOf(BUNDLE, newest + 1)]);
  addAuditRows(fleet, factor * USUAL.auditRows);
}

function furtherRelease(number: number): Release {
  return { ...releaseOf(`service-${number}`, 1), version: "1.1.0" };
}

function addCommits({ dir }: SimulatedFleet, count: number): void {
  const commits = listOf(count, (number) => {
    const head =
      "commit refs/heads/main\ncommitter Lab <lab@example.com> 1600000000 +0000\ndata <<END\nAdd a note\nEND";
    return `${head}\nM 100644 inline notes/${number % 100}.md\ndata <<END\n${number}\nEND\n`;
  });
  execFileSync("git", ["-C", join(dir, "served/fleet.git"), "fast-import", "--quiet"], { input: commits.join("") });
}

function addAuditRows({ dir, sites }: SimulatedFleet, count: number): void {
  const entries = listOf(
    count,
    (number): AuditEntry => ({
      at: new Date(Date.now() - (count - number) * 60_000).toISOString().replace(/\.\d+/, ""),
      who: `operator-${number % 20}`,
      by: "token",
      address: "192.0.2.1",
      claimedAddress: null,
      action: "sync",
      target: `site ${sites[number % SITES]?.id}`,
      reason: `ticket ${number}`,
      before: null,
      after: null,
    }),
  );
  const database = new Sqlite(join(dir, "hub/hub.db"));
  const last = database.prepare<[], AuditHead>("SELECT number, hash FROM audit ORDER BY number DESC LIMIT 1");
  const insert = database.prepare("INSERT INTO audit (number, hash, body) VALUES (?, ?, ?)");
  database
    .transaction(() => {
      for (const { number, hash, ...entry } of chainRows(last.get() ?? NO_ROWS, entries))
        insert.run(number, hash, JSON.stringify(entry));
    })
    .immediate();
  database.close();
}

/** The numbers begin with 1. */
export function listOf<T>(count: number, make: (number: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index + 1));
}
