import { readFileSync } from "node:fs";
import { join } from "node:path";
import { encryptEntry } from "../../cli/features/secrets/entry-content.ts";
import { readValuesFile } from "../../cli/features/secrets/read-values-file.ts";
import { VALUES_NAMESPACE, VALUES_PATH } from "../../cli/features/secrets/values-file.ts";
import { readRootChain } from "../../cli/sign/root-chain.ts";
import { signSsh } from "../../cli/sign/sign-ssh.ts";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { generateAgeIdentity } from "../../shared/crypto/age-key.ts";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { type FleetFixture, fleetFixture } from "../cli/fleet-fixture.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";

const SITES = Array.from({ length: 2_000 }, (_, index) => `s-${index}`);
const ROTATIONS = 300;
const ROUNDS = 9;
const GOAL_RATIO = 1.3;

/** Reads `sealed/values.json` after one more rotation, in turns with a fleet that has had only a few. */
export async function secretHistory(): Promise<BenchResult> {
  const at = machine();
  const [young, old] = [await fleetFixture(), await fleetFixture()];
  try {
    for (let number = 1; number <= ROTATIONS; number += 1) await rotate(old, number);
    const first = await timeReading(old);
    const samples: Record<"young" | "old", number[]> = { young: [], old: [] };
    for (let round = 1; round <= ROUNDS; round += 1) {
      await rotate(young, round);
      await rotate(old, ROTATIONS + round);
      samples.young.push(await timeReading(young));
      samples.old.push(await timeReading(old));
    }
    const peer = { name: "a new fleet", value: percentile(samples.young, 0.5) };
    const goal = { of: "median", atMost: GOAL_RATIO * peer.value } as const;
    const figures = [
      figureOf(`after ${ROTATIONS} rotations`, "ms", samples.old, { peer, goal }),
      figureOf("the first time in a clone", "ms", [first]),
    ];
    return { name: "secret-history", machine: at, runs: ROUNDS, figures };
  } finally {
    await Promise.all([young.remove(), old.remove()]);
  }
}

/** Commits a signed list with a new value for each site. */
async function rotate(fleet: FleetFixture, number: number): Promise<void> {
  const seed = number.toString(16).padStart(8, "0");
  const readers = { ada: generateAgeIdentity().recipient };
  const entry = encryptEntry(
    { kind: "list", id: seed, bundle: "pos", name: "PIN", setAt: "2026-01-01T00:00:00Z", sites: SITES, encrypted: "" },
    { seed, values: Object.fromEntries(SITES.map((site) => [site, seed + site])) },
    readers,
  );
  const body = canonicalJson({ fleet: "demo", number, readers, entries: [entry] });
  const key = parsePrivateKey(readFileSync(join(fleet.base, "ada"), "utf8"));
  await fleet.write(VALUES_PATH, body);
  await fleet.write(`${VALUES_PATH}.ada.sig`, signSsh(Buffer.from(body), VALUES_NAMESPACE, key));
  fleet.commit("Set pos/PIN");
}

async function timeReading({ folder }: FleetFixture): Promise<number> {
  const roots = await readRootChain(folder);
  const started = performance.now();
  await readValuesFile(folder, roots);
  return performance.now() - started;
}
