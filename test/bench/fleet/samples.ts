import { type Figure, figureOf, percentile } from "../figures.ts";

/** The memory that a joined site may take above a plain one, in bare TLS connections. */
const TLS_MEMORY_GOAL = 1.15;

interface Definition {
  name: string;
  unit: Figure["unit"];
  goal?: Figure["goal"];
  /** The key of the figure that it is compared with. */
  peer?: string;
  /** The goal, as a multiple of the peer. */
  times?: number;
}

const atMost = (limit: number) => ({ of: "median", atMost: limit }) as const;

const FIGURES = {
  gitRead: { name: "the first start, until Git is read", unit: "ms", goal: atMost(5_000) },
  plainRest: { name: "plain MQTT: memory of the hub at rest", unit: "MB", goal: atMost(350) },
  plainRollout: { name: "plain MQTT: a first rollout in one wave", unit: "ms", goal: atMost(30_000) },
  plainCpu: { name: "plain MQTT: processor time of the hub in it", unit: "ms" },
  plainPeak: { name: "plain MQTT: highest memory until its end", unit: "MB" },
  plainDisk: { name: "plain MQTT: the hub's data folder after it", unit: "MB" },
  joinedRest: { name: "joined: memory of the hub at rest", unit: "MB", peer: "plainRest" },
  bareTls: { name: "memory of a bare TLS connection of Node", unit: "B" },
  joinedSite: { name: "joined: memory for each site, above plain", unit: "B", peer: "bareTls", times: TLS_MEMORY_GOAL },
  plainRestAgain: { name: "plain MQTT: memory at rest after a restart", unit: "MB" },
  joinedRestAgain: { name: "joined: memory at rest after a restart", unit: "MB", peer: "plainRestAgain" },
  joinedSiteAgain: {
    name: "joined: for each site then, above plain",
    unit: "B",
    peer: "bareTls",
    times: TLS_MEMORY_GOAL,
  },
  joinedRollout: { name: "joined: a first rollout in one wave", unit: "ms", peer: "plainRollout" },
  joinedCpu: { name: "joined: processor time of the hub in it", unit: "ms", peer: "plainCpu" },
  joinedPeak: { name: "joined: highest memory until its end", unit: "MB", peer: "plainPeak" },
  joinedDisk: { name: "joined: the hub's data folder after it", unit: "MB", peer: "plainDisk" },
  plainSecondRollout: { name: "plain MQTT: a second rollout", unit: "ms" },
  plainSecondCpu: { name: "plain MQTT: processor time of the hub in that one", unit: "ms" },
  joinedSecondRollout: { name: "joined: a second rollout, without downloads", unit: "ms", peer: "plainSecondRollout" },
  joinedSecondCpu: { name: "joined: processor time of the hub in that one", unit: "ms", peer: "plainSecondCpu" },
  reports: { name: "reports, share of the bare ed25519 rate", unit: "%", goal: { of: "median", atLeast: 60 } },
  broker100: { name: "100 senders: the broker's acknowledgement, 99th percentile", unit: "ms", goal: atMost(250) },
  signed100: { name: "100 senders: the signed acknowledgement, 99th percentile", unit: "ms" },
  broker1000: { name: "1,000 senders: the broker's acknowledgement, 99th percentile", unit: "ms" },
  // After 15 s, a site sends the report again.
  signed1000: { name: "1,000 senders: the signed acknowledgement, 99th percentile", unit: "ms", goal: atMost(15_000) },
  status: { name: "`skerry fleet status`: processor time of the hub", unit: "ms" },
  pageBytes: { name: "one open page: bytes a second", unit: "B", goal: atMost(50_000) },
  pageCpu: { name: "one open page: share of the hub's time", unit: "%", goal: atMost(3) },
  pages: { name: "20 open pages: the broker's acknowledgement, 99th percentile", unit: "ms", goal: atMost(100) },
  late: { name: "sites that begin after `pause` has answered", unit: "sites", goal: { of: "max", atMost: 50 } },
  peak: { name: "highest memory over all", unit: "MB", goal: { of: "max", atMost: 600 } },
  plainBack: { name: "plain MQTT: after a kill, 99% of the sites are back", unit: "ms", goal: atMost(60_000) },
  joinedBack: { name: "joined: after a kill, 99% of the sites are back", unit: "ms", peer: "plainBack" },
  plainBackCpu: { name: "plain MQTT: processor time of the hub until then", unit: "ms" },
  joinedBackCpu: { name: "joined: processor time of the hub until then", unit: "ms", peer: "plainBackCpu" },
  bareTlsCpu: { name: "processor time of a bare TLS server for the handshakes", unit: "ms", peer: "plainBackCpu" },
  plainBackSitesCpu: { name: "plain MQTT: processor time of the sites until they are back", unit: "ms" },
  joinedBackSitesCpu: {
    name: "joined: processor time of the sites until they are back",
    unit: "ms",
    peer: "plainBackSitesCpu",
  },
  ready: { name: "start until ready, with the stored fleet", unit: "ms", goal: atMost(1_500) },
  growth: { name: "the hub's time for a site: 30,000 sites over 1,000", unit: "%", goal: atMost(120) },
} as const satisfies Record<string, Definition>;

/** The measurements of the fleet bench. Each one is printed at once, because a run takes minutes. */
export class Samples {
  private readonly began = performance.now();
  private readonly values = new Map<string, number[]>();

  add(key: keyof typeof FIGURES, value: number): void {
    this.values.set(key, [...(this.values.get(key) ?? []), value]);
    const { name, unit } = FIGURES[key];
    const seconds = Math.round((performance.now() - this.began) / 1000);
    process.stderr.write(`after ${seconds} s: ${name}: ${value.toFixed(value < 10 ? 1 : 0)} ${unit}\n`);
  }

  last(key: keyof typeof FIGURES): number {
    return this.values.get(key)?.at(-1) ?? Number.NaN;
  }

  figures(): Figure[] {
    return Object.entries<Definition>(FIGURES).flatMap(([key, { name, unit, goal, peer, times }]) => {
      const samples = this.values.get(key);
      if (samples === undefined) return [];
      if (peer === undefined) return [figureOf(name, unit, samples, goal && { goal })];
      const value = percentile(this.values.get(peer) ?? [], 0.5);
      const against = {
        peer: { name: peer === "bareTls" ? "bare TLS" : "plain MQTT", value },
        ...(times && { goal: atMost(times * value) }),
      };
      return [figureOf(name, unit, samples, against)];
    });
  }
}
