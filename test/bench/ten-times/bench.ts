import { join } from "node:path";
import { parseArgs } from "node:util";
import { Undo } from "../../lab/demo/undo.ts";
import { releasedPrograms } from "../../support/released-programs.ts";
import { TREE } from "../checkout.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "../figures.ts";
import { PEER } from "../retailer/saved-retailer.ts";
import { timeAgent } from "./agent-work.ts";
import { type Times, timeFleet } from "./fleet-work.ts";
import { grownFleet } from "./grown-fleet.ts";

const FACTOR = 10;
/** The kernel counts processor time in steps of 10 ms. */
const LEAST_MS = 10;

type Part = (programs: string, factor: number) => Promise<Times>;

const fleetWith =
  (hasPostgres: boolean): Part =>
  async (programs, factor) =>
    timeFleet({ folder: await grownFleet(factor), factor, programs, hasPostgres });

const PARTS: Readonly<Record<string, Part>> = { sqlite: fleetWith(false), postgres: fleetWith(true), agent: timeAgent };

/** Measures each piece of work at the usual size and at ten times that, where the peer runs too. */
export async function tenTimes(args: string[]): Promise<BenchResult> {
  const options = { runs: { type: "string", default: "1" }, only: { type: "string" } } as const;
  const { values } = parseArgs({ args, options });
  const before = machine();
  const runs = Number(values.runs);
  const undo = new Undo();
  try {
    const peer = releasedPrograms(PEER, undo);
    const figures: Figure[] = [];
    for (const [name, part] of Object.entries(PARTS)) {
      if ((values.only ?? name) === name) figures.push(...(await measure(name, part, { peer, runs })));
    }
    return { name: "ten-times", machine: before, runs, figures };
  } finally {
    await undo.all();
  }
}

async function measure(name: string, part: Part, { peer, runs }: { peer: string; runs: number }): Promise<Figure[]> {
  const samples: Record<"usual" | "large" | "peer", Times[]> = { usual: [], large: [], peer: [] };
  for (let run = 0; run < runs; run += 1) {
    samples.usual.push(await part(join(TREE, "dist"), 1));
    samples.large.push(await part(join(TREE, "dist"), FACTOR));
    samples.peer.push(await part(peer, FACTOR));
  }
  return [...(samples.usual[0]?.keys() ?? [])].map((work) => {
    const msOf = (all: readonly Times[]): number[] => all.map((times) => times.get(work) ?? Number.NaN);
    const usualMs = Math.max(LEAST_MS, percentile(msOf(samples.usual), 0.5));
    return figureOf(`${name}: ${work}`, "ms", msOf(samples.large), {
      peer: { name: PEER, value: percentile(msOf(samples.peer), 0.5) },
      limit: { name: "at the usual size", value: usualMs },
      goal: { of: "median", atMost: FACTOR * usualMs },
    });
  });
}
