import { join } from "node:path";
import { parseArgs } from "node:util";
import { dailyFleet } from "../cli/daily-fleet.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { processorMs } from "./processor-time.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const GOAL = 3;

/** The least that a command needs which asks a hub: Node's own modules for it, and one request. */
const ONE_REQUEST = `require("node:https"); require("node:crypto"); require("node:zlib");
require("node:http").get(process.env.SKERRY_HUB + "/api/v1/sites", (answer) => answer.resume());`;

/** The processor time of short commands of `skerry`, against that of a Node that does nothing. */
export async function commands(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "21" } } });
  const [runs, before] = [Number(values.runs), machine()];
  const fleet = await dailyFleet();
  const env = { ...process.env, SKERRY_HUB: fleet.url };
  const programs = {
    "node -e 0": ["-e", "0"],
    "Node with one request to the hub": ["-e", ONE_REQUEST],
    "skerry --help": [SKERRY, "--help"],
    "completion of a command": [SKERRY, "__complete", "--", "site", "re"],
    "completion of a site, from the hub": [SKERRY, "__complete", "--", "site", "show", "s-"],
    "skerry site ls": [SKERRY, "site", "ls"],
  };
  const samples = new Map(Object.keys(programs).map((name): [string, number[]] => [name, []]));
  try {
    for (let run = 0; run < runs; run += 1) {
      for (const [name, program] of Object.entries(programs))
        samples.get(name)?.push(await processorMs([process.execPath, ...program], { env }));
    }
  } finally {
    await fleet.end();
  }
  const limit = { name: "node -e 0", value: percentile(samples.get("node -e 0") ?? [], 0.5) };
  const figures = [...samples]
    .slice(1)
    .map(([name, ms], index) =>
      figureOf(name, "ms", ms, { limit, ...(index > 0 && { goal: { of: "median", atMost: GOAL * limit.value } }) }),
    );
  return { name: "commands", machine: before, runs, figures };
}
