import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { formatAgeIdentity } from "../../shared/crypto/age-key.ts";
import { formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { keyOf } from "../faults/hub-site.ts";
import { BUNDLES, releaseOf } from "../lab/demo/retailer.ts";
import { RetailerRepository, retailerRoot } from "../lab/demo/retailer-repository.ts";
import { storeAt } from "../lab/demo/shops.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type Line, openLine } from "../lab/git/line.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { boxOf, signedRoot } from "../support/fleet.ts";
import { type JumpingClock, jumpingClock } from "../support/jumping-clock.ts";
import { waitUntil } from "../support/wait.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 1_440 * MINUTE_MS;
const GOAL_BYTES = 150_000;
const PINGS = 3;
/** A node's load changes four times a day at most, and can become high again after each change. */
const LOAD_REPORTS = 8;
/** An exchange has ended after this time without a byte. */
const SILENCE_MS = 1_000;

export const IDLE_HELP = `npm run bench -- idle [--runs N] [--json]    N: 3 by default

An agent and a hub in this process. The site runs the retailer's 15 bundles, and is set up as if joined:
MQTT over WebSocket with TLS, the hub's mirror as its source, and the default \`poll\` and \`keepalive\`.
A proxy counts all bytes of all its connections, in both directions, without TCP/IP headers.
A day is the sum of two parts:

  pings      They follow the real clock. The bench waits for ${PINGS} of them, and multiplies the bytes of one
             by a day over their interval.
  the rest   The clock of agent and hub goes through N days, a minute at a time. It stops until each
             exchange has ended. A ping in this time counts twice.

Then the facts of its machine change. At last, the site gets a new version of one bundle, with three
changed workloads. Images are not counted.
`;

/** The measurements that `IDLE_HELP` names. */
export async function idle(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "3" } } });
  const runs = Number(values.runs);
  const before = machine();
  const undo = new Undo();
  try {
    const clock = jumpingClock();
    const { line, update, changeFacts } = await idleSite(undo, clock);
    const ping = await measurePings(line);
    const pings = (ping.bytes * DAY_MS) / ping.everyMs;
    const days: Exchange[][] = [];
    while (days.length < runs) days.push(await passTime(line, clock, DAY_MS));
    const sum = (exchanges: readonly Exchange[]) => exchanges.reduce((total, { bytes }) => total + bytes, 0);
    const apart = days.map((day) => day.filter(({ hasConnection }) => hasConnection));
    return {
      name: "idle",
      machine: before,
      runs,
      figures: [
        figureOf(
          "a day at the socket",
          "B",
          days.map((day) => pings + sum(day)),
          { limit: { name: "pings alone", value: pings }, goal: { of: "max", atMost: GOAL_BYTES } },
        ),
        figureOf(`  pings: ${ping.bytes} B every ${Math.round(ping.everyMs / 1000)} s`, "B", [pings]),
        figureOf("  in connections of their own", "B", apart.map(sum)),
        figureOf(
          "  polls, reports and all else over MQTT",
          "B",
          days.map((day) => sum(day.filter(({ hasConnection }) => !hasConnection))),
        ),
        figureOf("the most that a node's load adds to a day", "B", [LOAD_REPORTS * (await line.spent(changeFacts))], {
          goal: { of: "max", atMost: pings / 10 },
        }),
        figureOf("an update of one bundle, with its reports", "B", [await line.spent(update)]),
      ],
    };
  } finally {
    await undo.all();
  }
}

/** Resolves an hour after the site has installed its bundles. */
async function idleSite(
  undo: Undo,
  clock: JumpingClock,
): Promise<{ line: Line } & Record<"update" | "changeFacts", () => Promise<void>>> {
  const site = storeAt(0).id;
  const fleet = await tlsFleet(undo, { clock, lease: "1h", site });
  writeFileSync(join(fleet.dir, "site/report.key"), formatEd25519(keyOf(site), site));
  writeFileSync(join(fleet.dir, "site/box.key"), formatAgeIdentity(boxOf(site)));
  const line = await openLine({ port: fleet.hubPort });
  undo.add(() => line.stop());
  const certificate = selfSigned(["localhost"], clock.now());
  const { document } = retailerRoot({ url: `mqtts://localhost:${line.port}`, ca: certificate.cert });
  const root = signedRoot(document);
  const repository = new RetailerRepository(join(fleet.dir, "served/fleet.git"), document);
  await repository.addSites([0]);
  const hub = await fleet.startHub(certificate, root);
  const rollOut = async (bundles: readonly string[], round: number): Promise<void> => {
    const releases = bundles.map((bundle) => ({ ...releaseOf(bundle, round), rollouts: { [bundle]: { sites: {} } } }));
    await repository.release("Update the base images", releases, clock.now());
    const isDone = async (): Promise<boolean> => {
      const { runs } = (await (await fetch(`${hub.url}/api/v1/rollouts`)).json()) as RolloutList;
      return releases.every(({ version }) => runs.some((run) => run.version === version && run.phase === "completed"));
    };
    await waitUntil(isDone, "the site runs the versions", { everyMs: 1_000, withinMs: 10 * MINUTE_MS });
    await silence(line);
  };
  // A joined site gets its first root from the hub's answer, and this one from Git.
  const first = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  await rollOut(BUNDLES, 1);
  await first.stop();
  await fleet.startAgent(root, { sources: "[{ mirror: hub }]", poll: "5m" });
  await silence(line);
  await passTime(line, clock, 60 * MINUTE_MS);
  // The lab has no kubelet, so a new node stands for a change of the load. Both send all facts.
  const changeFacts = async (): Promise<void> => {
    const before = bytesOf(line);
    const nodeInfo = {
      kubeletVersion: "v1.34.3+k3s1",
      osImage: "Debian GNU/Linux 12 (bookworm)",
      kernelVersion: "6.1.0-28-amd64",
      architecture: "amd64",
    };
    const status = { nodeInfo, conditions: [{ type: "Ready", status: "True" }] };
    await fleet.api("POST", "/api/v1/nodes", { apiVersion: "v1", kind: "Node", metadata: { name: site }, status });
    await waitUntil(() => bytesOf(line) > before + 300, "the site has reported its facts");
    await silence(line);
  };
  return { line, changeFacts, update: () => rollOut(BUNDLES.slice(0, 1), 2) };
}

/** The medians. */
async function measurePings(line: Line): Promise<{ bytes: number; everyMs: number }> {
  const pings: { at: number; bytes: number }[] = [];
  while (pings.length < PINGS) {
    const before = bytesOf(line);
    while (bytesOf(line) === before) await setTimeout(20);
    const at = performance.now();
    await silence(line);
    pings.push({ at, bytes: bytesOf(line) - before });
  }
  const intervals = pings.slice(1).map(({ at }, index) => at - (pings[index]?.at ?? 0));
  const sizes = pings.map(({ bytes }) => bytes);
  return { bytes: percentile(sizes, 0.5), everyMs: percentile(intervals, 0.5) };
}

interface Exchange {
  bytes: number;
  /** Of its own. */
  hasConnection: boolean;
}

async function passTime(line: Line, clock: JumpingClock, ms: number): Promise<Exchange[]> {
  const exchanges: Exchange[] = [];
  for (const end = clock.monotonic() + ms; clock.monotonic() < end;) {
    const [bytes, connections] = [bytesOf(line), line.counted.connections];
    clock.jump(MINUTE_MS);
    // Several turns of the event loop lie between a timer and its first byte.
    for (let turn = 0; turn < 10; turn += 1) await setTimeout(1);
    if (bytesOf(line) === bytes && line.counted.connections === connections) continue;
    await silence(line);
    exchanges.push({ bytes: bytesOf(line) - bytes, hasConnection: line.counted.connections > connections });
  }
  return exchanges;
}

/** Resolves when only the connection for MQTT is open, and nothing is sent. */
async function silence(line: Line): Promise<void> {
  for (let before = -1; before !== bytesOf(line) || line.openConnections() !== 1;) {
    before = bytesOf(line);
    await setTimeout(SILENCE_MS);
  }
}

function bytesOf({ counted }: Line): number {
  return counted.up + counted.down;
}
