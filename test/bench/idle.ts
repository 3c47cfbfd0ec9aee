import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { selfSigned } from "../../hub/common/tls/certificate.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type Line, openLine } from "../lab/git/line.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { type JumpingClock, jumpingClock } from "../support/jumping-clock.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 1_440 * MINUTE_MS;
const GOAL_BYTES = 150_000;
const PINGS = 3;
/** An exchange has ended after this time without a byte. */
const SILENCE_MS = 1_000;

export const IDLE_HELP = `npm run bench -- idle [--runs N] [--json]    N: 3 by default

An agent and a hub in this process. The site runs one bundle, and has the settings of a joined site:
MQTT over WebSocket with TLS, the hub's mirror as its source, and the default \`poll\` and \`keepalive\`.
A proxy counts all bytes of all its connections, in both directions, without TCP/IP headers.
A day is the sum of two parts:

  pings      They follow the real clock. The bench waits for ${PINGS} of them, and multiplies the bytes of one
             by a day over their interval.
  the rest   The clock of agent and hub goes through N days, a minute at a time. It stops until each
             exchange has ended. A ping in this time counts twice.
`;

/** The measurements that `IDLE_HELP` names. */
export async function idle(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "3" } } });
  const runs = Number(values.runs);
  const before = machine();
  const undo = new Undo();
  try {
    const clock = jumpingClock();
    const line = await idleSite(undo, clock);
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
      ],
    };
  } finally {
    await undo.all();
  }
}

/** Resolves an hour after the site has installed its bundle. */
async function idleSite(undo: Undo, clock: JumpingClock): Promise<Line> {
  const fleet = await tlsFleet(undo, { clock, lease: "1h" });
  const line = await openLine({ port: fleet.hubPort });
  undo.add(() => line.stop());
  const certificate = selfSigned(["localhost"], clock.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${line.port}`, ca: certificate.cert });
  fleet.rollOut(1);
  await fleet.startHub(certificate, root);
  // A joined site gets its first root from the hub's answer, and this one from Git.
  const first = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  while ((await fleet.greeting()) !== "v1") await setTimeout(100);
  await first.stop();
  await fleet.startAgent(root, { sources: "[{ mirror: hub }]", poll: "5m" });
  await silence(line);
  await passTime(line, clock, 60 * MINUTE_MS);
  return line;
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
  for (const end = clock.monotonic() + ms; clock.monotonic() < end; ) {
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
  for (let before = -1; before !== bytesOf(line) || line.openConnections() !== 1; ) {
    before = bytesOf(line);
    await setTimeout(SILENCE_MS);
  }
}

function bytesOf({ counted }: Line): number {
  return counted.up + counted.down;
}
