import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import { USUAL_SECONDS } from "../../agent/hub-link/keepalive-rules.ts";
import { UNUSED_CONNECTION_MS } from "../../shared/contract/messages/polled-stream.ts";
import { openLine } from "../lab/git/line.ts";
import { type BenchResult, type Figure, figureOf, machine } from "./figures.ts";
import { atRest } from "./fleet/measure.ts";
import { fleetStage } from "./fleet/stage.ts";
import { cpuOf } from "./processor-time.ts";
import { memoryOf } from "./solo-site.ts";

const INTERVALS = 2;
const INTERVALS_A_DAY = 86_400 / USUAL_SECONDS;
/** After this time, a site has closed the connection that it has used for sending. */
const SETTLE_MS = UNUSED_CONNECTION_MS + 5_000;

export const TRANSPORTS_HELP = `npm run bench -- transports [--sites N] [--json]    N: 1000 by default

Compares what a site costs the built hub with plain HTTPS requests, and with a WebSocket. The sites use
the agent's own connection code. They connect, stay idle for ${INTERVALS} keep-alive intervals, and send one
report each. A relay counts the bytes of both directions, with TLS and without TCP/IP headers.
`;

type Costs = [name: string, unit: Figure["unit"], perSite: number][];

export async function transports(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { sites: { type: "string", default: "1000" } } });
  const before = machine();
  const webSocket = await measure("websocket", Number(values.sites));
  const https = await measure("https", Number(values.sites));
  const figures = https.map(([name, unit, value], index) =>
    figureOf(name, unit, [value], { peer: { name: "WebSocket", value: webSocket[index]?.[2] ?? Number.NaN } }),
  );
  return { name: "transports", machine: before, runs: 1, figures };
}

async function measure(transport: "websocket" | "https", count: number): Promise<Costs> {
  const stage = await fleetStage(count, "joined");
  const line = await openLine({ port: stage.port });
  try {
    const hub = await stage.startHub();
    const { pid } = hub.program;
    await stage.readRepository();
    const costOf = async (work: () => Promise<unknown>) => {
      const [ms, bytes] = [cpuOf(pid), line.counted.up + line.counted.down];
      await work();
      return { ms: (cpuOf(pid) - ms) / count, bytes: (line.counted.up + line.counted.down - bytes) / count };
    };
    await atRest(hub);
    const emptyMb = memoryOf(pid).now;
    const url = `${transport === "https" ? "https" : "wss"}://127.0.0.1:${line.port}/mqtt`;
    const connect = await costOf(async () => {
      await stage.sites({ do: "connectAsAgent", url, ca: stage.ca, transport });
      await stage.sites({ do: "joined", times: 1, share: 1 });
      await setTimeout(SETTLE_MS);
    });
    const idle = await costOf(() => setTimeout(INTERVALS * USUAL_SECONDS * 1000));
    const memoryBytes = (1e6 * (memoryOf(pid).now - emptyMb)) / count;
    await stage.sites({ do: "sign", reports: 1 });
    const report = await costOf(async () => {
      await stage.sites({ do: "report", atOnce: 20 });
      await stage.sites({ do: "confirmed" });
    });
    return [
      ["memory of the hub for an idle site", "B", memoryBytes],
      ["a connect, processor time of the hub", "ms", connect.ms],
      ["a connect, bytes", "B", connect.bytes],
      ["an idle day, processor time of the hub", "ms", (idle.ms * INTERVALS_A_DAY) / INTERVALS],
      ["an idle day, bytes", "B", (idle.bytes * INTERVALS_A_DAY) / INTERVALS],
      ["a report of an idle site, processor time of the hub", "ms", report.ms],
      ["a report of an idle site, bytes", "B", report.bytes],
    ];
  } finally {
    await stage.stop();
    await line.stop();
  }
}
