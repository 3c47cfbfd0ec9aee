import { sign, verify } from "node:crypto";
import { parseArgs } from "node:util";
import { type BenchResult, machine, percentile } from "../figures.ts";
import { cpuOf } from "../processor-time.ts";
import { memoryOf } from "../solo-site.ts";
import { atRest, begunAfterPause, statusCost, timed, withPages } from "./measure.ts";
import { Samples } from "./samples.ts";
import { growth, simulated } from "./simulated/bench.ts";
import { BUNDLES, reportKeyOf, type SiteKind } from "./site.ts";
import { type FleetStage, fleetStage, HUB, PROCESSES, type RunningHub } from "./stage.ts";

const REPORTS = 3;
const PATIENCE_MS = 900_000;

export const FLEET_HELP = `npm run bench -- fleet [--sites N] [--runs N] [--bundles N]
                       [--rollout | --reports | --joined | --people] [--hub FILE] [--json]
npm run bench -- fleet --simulated [--sites N] [--runs N] [--bundles N] [--json]

The defaults are 10000 sites with one bundle and 3 runs, or 100000 simulated sites with ten bundles and one run.

Runs the built hub with a Git server and N sites on this machine. Each site has an MQTT connection and
a key of its own, signs what it says, and connects and reports as an agent does; it has no cluster, and
a version is healthy there at once. The sites need processor time, too: on two cores, hub and sites wait
for each other. It needs 2 N + 200 open files (ulimit -n). Each figure is printed when it is measured,
and the medians at the end. Each run measures, with plain MQTT and sites that download nothing:

  start                        until the hub has read all site records from Git
  a rollout in one wave        from the push of its file until the hub says that it is completed;
                               then the size of the hub's data folder
  ${REPORTS} reports of each site       as fast as the hub stores them, from 100 senders at once, then from 1,000;
                               compared with the bare ed25519 rate: one core that only verifies them.
                               The broker acknowledges a stored report (PUBACK). The signed acknowledgement
                               (down/ack) follows, and lets the site delete what it has sent
  open pages                   what they take while sites send 100 reports a second
  pause                        how many sites begin an update after the hub has answered
  a restart                    from SIGKILL until 99% of the sites are back; then without the sites

Then it measures rollout and restart with a new hub and joined sites: they use MQTT over WebSocket with
TLS, poll the hub's mirror when they start and when they connect, and download the whole version from it
when it is assigned. Their memory is compared with as many connections to a bare TLS server of Node.
The last figure is the hub's time for each site, with 1,000 and with 30,000 simulated sites.

--rollout measures only the two rollouts.
--reports measures only the rollout and the reports of plain sites.
--people measures only what one open page and \`skerry fleet status\` cost the hub.
--joined measures only what compares joined sites with plain ones: rollouts, memory and restarts.
It adds a second rollout, of a version that the sites have downloaded beforehand.
--hub measures this build of the hub, such as that of a release, and leaves out the simulated sites.
--simulated measures the hub's engine and database alone, without sockets, so that one machine can play
a fleet of any size: its network and clock are simulated. It compares the fleet with one of a tenth of its size.
`;

/** The measurements that `FLEET_HELP` names. */
export async function fleet(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({
    args,
    options: {
      sites: { type: "string" },
      runs: { type: "string" },
      bundles: { type: "string" },
      hub: { type: "string" },
      rollout: { type: "boolean", default: false },
      reports: { type: "boolean", default: false },
      people: { type: "boolean", default: false },
      joined: { type: "boolean", default: false },
      simulated: { type: "boolean", default: false },
    },
  });
  const count = wholeNumber("--sites", values.sites ?? (values.simulated ? "100000" : "10000"));
  const runs = wholeNumber("--runs", values.runs ?? (values.simulated ? "1" : "3"));
  const bundles = Math.min(BUNDLES.length, wholeNumber("--bundles", values.bundles ?? (values.simulated ? "10" : "1")));
  if (values.simulated) return simulated(count, bundles, runs);
  const before = machine();
  const samples = new Samples();
  const kinds: SiteKind[] = values.reports || values.people ? ["plain"] : ["plain", "joined"];
  for (let run = 0; run < runs; run += 1) {
    for (const kind of kinds) {
      const stage = await fleetStage(count, kind, bundles, values.hub);
      try {
        const hub = await measureRollout(stage, kind, BUNDLES.slice(1, bundles), samples);
        if (values.people) await measurePeople(stage, hub, values.hub, samples);
        if (values.rollout || values.people) continue;
        if (kind === "plain" && !values.joined) {
          await measureReports(stage, hub, count, samples);
          if (values.reports) continue;
          await measurePeople(stage, hub, values.hub, samples);
          samples.add("pages", (await withPages(stage, hub, 20)).p99);
          samples.add("late", await begunAfterPause(stage, hub, "pos-2"));
          samples.add("peak", memoryOf(hub.program.pid).peak);
        }
        const restarted = await measureRestart(stage, hub, kind, samples);
        if (values.joined) await measureWithoutDownloads(stage, restarted, kind, samples);
        if (kind === "joined") await compareWithBareTls(stage, count, samples);
        else await measureStart(stage, restarted, samples);
      } finally {
        await stage.stop();
      }
    }
  }
  const isWhole = !values.rollout && !values.reports && !values.joined && !values.people;
  if (isWhole && values.hub === undefined) samples.add("growth", growth());
  return {
    name: `fleet (${count} sites, bundles at each: ${bundles})`,
    machine: before,
    runs,
    figures: samples.figures(),
  };
}

function wholeNumber(option: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${option} ${text}: a whole number from 1 on`);
  return Number(text);
}

/** The sites get the `others` before the rollout that is timed. */
async function measureRollout(
  stage: FleetStage,
  kind: SiteKind,
  others: readonly string[],
  samples: Samples,
): Promise<RunningHub> {
  const start = performance.now();
  const hub = await stage.startHub();
  const { program } = hub;
  await stage.readRepository();
  if (kind === "plain") samples.add("gitRead", performance.now() - start);
  await stage.connect();
  if (others.length > 0) stage.deploy("1.0.0", "", others);
  await Promise.all(others.map((name) => program.line(({ msg }) => msg === `${name}-1 completed`, PATIENCE_MS)));
  await atRest(hub);
  samples.add(`${kind}Rest`, memoryOf(program.pid).now);
  const { ms, cpu } = await rollOut(stage, hub, "1.0.0", "pos-1");
  samples.add(`${kind}Rollout`, ms);
  samples.add(`${kind}Cpu`, cpu);
  samples.add(`${kind}Peak`, memoryOf(program.pid).peak);
  samples.add(`${kind}Disk`, stage.hubDisk() / 1e6);
  return hub;
}

/** Shows what TLS and WebSocket alone cost, because neither kind of site reads a file. */
async function measureWithoutDownloads(
  stage: FleetStage,
  hub: RunningHub,
  kind: SiteKind,
  samples: Samples,
): Promise<void> {
  await stage.sites({ do: "joined", times: 2, share: 1 });
  await stage.sites({ do: "download", bundle: "pos", version: "1.1.0" });
  await atRest(hub);
  const { ms, cpu } = await rollOut(stage, hub, "1.1.0", "pos-2");
  samples.add(`${kind}SecondRollout`, ms);
  samples.add(`${kind}SecondCpu`, cpu);
}

async function rollOut(
  stage: FleetStage,
  { program }: RunningHub,
  version: "1.0.0" | "1.1.0",
  run: string,
): Promise<{ ms: number; cpu: number }> {
  const cpuBefore = cpuOf(program.pid);
  const ms = await timed(async () => {
    stage.deploy(version, "");
    await program.line(({ msg }) => msg === `${run} completed`, PATIENCE_MS);
  });
  return { ms, cpu: cpuOf(program.pid) - cpuBefore };
}

async function measureReports(stage: FleetStage, hub: RunningHub, count: number, samples: Samples): Promise<void> {
  for (const senders of [100, 1000] as const) {
    await atRest(hub);
    await stage.sites({ do: "sign", reports: REPORTS });
    const start = performance.now();
    const delays = await stage.sites({ do: "report", atOnce: senders / PROCESSES });
    const ms = performance.now() - start;
    samples.add(`broker${senders}`, percentile(delays, 0.99));
    samples.add(`signed${senders}`, percentile(await stage.sites({ do: "confirmed" }), 0.99));
    if (senders === 100) samples.add("reports", (100 * verifying(count * REPORTS)) / ms);
  }
}

async function measurePeople(
  stage: FleetStage,
  hub: RunningHub,
  hubFile: string | undefined,
  samples: Samples,
): Promise<void> {
  samples.add("status", await statusCost(hub, hubFile ?? HUB));
  const none = await withPages(stage, hub, 0);
  const one = await withPages(stage, hub, 1);
  samples.add("pageBytes", one.bytes);
  samples.add("pageCpu", 100 * Math.max(0, one.cpuShare - none.cpuShare));
}

async function measureRestart(
  stage: FleetStage,
  hub: RunningHub,
  kind: SiteKind,
  samples: Samples,
): Promise<RunningHub> {
  await hub.program.kill();
  const sitesCpuBefore = stage.sitesCpu();
  const start = performance.now();
  const next = await stage.startHub();
  await stage.sites({ do: "joined", times: 2, share: 0.99 });
  samples.add(`${kind}Back`, performance.now() - start);
  samples.add(`${kind}BackCpu`, cpuOf(next.program.pid));
  samples.add(`${kind}BackSitesCpu`, stage.sitesCpu() - sitesCpuBefore);
  await atRest(next);
  samples.add(`${kind}RestAgain`, memoryOf(next.program.pid).now);
  return next;
}

async function measureStart(stage: FleetStage, hub: RunningHub, samples: Samples): Promise<void> {
  stage.endSites();
  await hub.program.kill();
  samples.add("ready", await timed(() => stage.startHub()));
}

async function compareWithBareTls(stage: FleetStage, count: number, samples: Samples): Promise<void> {
  const bytesOfSite = (when: "Rest" | "RestAgain") =>
    (1e6 * (samples.last(`joined${when}`) - samples.last(`plain${when}`))) / count;
  samples.add("joinedSite", bytesOfSite("Rest"));
  samples.add("joinedSiteAgain", bytesOfSite("RestAgain"));
  const { bytes, cpu } = await stage.bareTls();
  samples.add("bareTls", bytes);
  samples.add("bareTlsCpu", cpu);
}

/** Milliseconds of one core. */
function verifying(times: number): number {
  const { keyObject, public: publicKey } = reportKeyOf(0);
  const message = Buffer.alloc(200, 1);
  const signature = sign(null, message, keyObject);
  const start = process.threadCpuUsage();
  for (let time = 0; time < times; time += 1) verify(null, message, publicKey.keyObject, signature);
  const { user, system } = process.threadCpuUsage(start);
  return (user + system) / 1000;
}
