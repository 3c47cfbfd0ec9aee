import { playOutage } from "../agent/hub-link/outage.ts";
import { seeded } from "../support/clock.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "./figures.ts";

const SITES = 3_000;

/**
 * Measures in simulated time how soon sites reach a new leader, and what their attempts cost. The
 * comparison is the plain exponential backoff, which agents up to 0.5.0 use.
 */
export async function takeover(): Promise<BenchResult> {
  const random = seeded(1);
  const play = (outage: Parameters<typeof playOutage>[0], sites = SITES) =>
    Array.from({ length: sites }, () => playOutage(outage, random));
  const late = (outage: Parameters<typeof playOutage>[0]) => play(outage).map(({ lateMs }) => lateMs);
  const busiestSecond = (ms: number, isPlain = false) =>
    Math.max(
      ...[...Map.groupBy(late({ hubs: 1, ms, isPlain }), (at) => Math.floor(at / 1000)).values()].map(
        (all) => all.length,
      ),
    );
  const figures: Figure[] = [];
  for (const hubs of [1, 2]) {
    for (const ms of [2_000, 20_000, 100_000]) {
      const peer = { name: "plain backoff, last site", value: Math.max(...late({ hubs, ms, isPlain: true })) };
      const name = `${hubs === 1 ? "one address" : "two addresses"}, ${ms / 1000} s without a leader: last site`;
      const last = Math.max(...late({ hubs, ms }));
      figures.push(figureOf(name, "ms", [last], { peer, goal: { of: "max", atMost: 15_000 } }));
    }
  }
  for (const hours of [1, 24]) {
    const attempts = (isPlain: boolean) =>
      play({ hubs: 1, ms: hours * 3_600_000, isPlain }, 100).map((site) => site.attempts);
    const peer = { name: "plain backoff", value: percentile(attempts(true), 0.5) };
    const goal = { of: "median", atMost: 1.25 * peer.value } as const;
    figures.push(figureOf(`attempts of a site in ${hours} h`, "requests", attempts(false), { peer, goal }));
  }
  const peer = { name: "plain backoff after 20 s", value: busiestSecond(20_000, true) };
  const storms = [20_000, 40_000, 100_000].map((ms) => busiestSecond(ms));
  // A hub has always had to cope with the sites that return after a restart of a few seconds.
  const goal = { of: "max", atMost: busiestSecond(5_000, true) } as const;
  figures.push(figureOf(`busiest second of the new leader, ${SITES} sites`, "sites", storms, { peer, goal }));
  return { name: "takeover", machine: machine(), runs: 1, figures };
}
