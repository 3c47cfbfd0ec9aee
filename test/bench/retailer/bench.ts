import { join } from "node:path";
import { parseArgs } from "node:util";
import { Undo } from "../../lab/demo/undo.ts";
import { isolateGit } from "../../support/isolate-git.ts";
import { releasedPrograms } from "../../support/released-programs.ts";
import { TREE } from "../checkout.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "../figures.ts";
import { PEER, savedRetailer, say } from "./saved-retailer.ts";
import { ROWS, type Row, type Sample, workingDay } from "./working-day.ts";

/** Two runs of the same program differ by about this factor. */
const NO_SLOWER = 1.1;

export const RETAILER_HELP: string = `npm run bench -- retailer [--sites N] [--runs N] [--only ROW,...] [--troubled] [--alone] [--json]

Measures daily work in the retailer's fleet: N joined sites (3000) with 15 bundles, 35 rollout files
and 300 past releases. Each of the runs (3) starts a copy of the fleet, first with these programs and
then with those of ${PEER}. --alone leaves out ${PEER}. The sites are simulated, and download nothing.
Playing the fleet's past takes minutes, so the result stays in ~/.cache/skerry for 12 hours.
With --troubled, each site has had a week of trouble, and runs of all other bundles are under way.

All times are processor times. Those of commands include Git, but not the Git server. The hub polls
the repository each second. Each run measures the hub's start, and then its memory at rest.

  rest      the hub's time for a minute with five reports a second, and its memory afterwards
  status    the JSON that \`fleet status\` reads, and the hub's time for it and for the command
  list      \`skerry site ls\`, in the command and in the hub
  plan      \`skerry plan\` for one changed line, in a fresh clone
  label     \`skerry site label\` for one site
  release   \`skerry release\` of one changed line, and the hub's time until the run has completed
  pages     the JSON for the first screen of the largest page, without the map
  memory    the hub's peak after the rows above and another release, during which three people have
            pages open, and ask for the status and the list of sites
  secret    \`skerry secret set --random\` for all sites
  small     the release in a fleet of a tenth of the size, and how often it starts Git
`;

/** The measurements that `RETAILER_HELP` names. */
export async function retailerBench(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({
    args,
    options: {
      sites: { type: "string", default: "3000" },
      runs: { type: "string", default: "3" },
      only: { type: "string", default: ROWS.join() },
      troubled: { type: "boolean", default: false },
      alone: { type: "boolean", default: false },
    },
  });
  const [sites, runs, named] = [Number(values.sites), Number(values.runs), values.only.split(",")];
  const rows = ROWS.filter((row) => named.includes(row));
  if (rows.length < named.length || !(sites >= 300 && runs >= 1)) throw new Error(`usage: ${RETAILER_HELP}`);
  isolateGit();
  const before = machine();
  const undo = new Undo();
  const [own, peer]: [Sample[], Sample[]] = [[], []];
  try {
    const sides = [{ programs: join(TREE, "dist"), isPeer: false }];
    if (!values.alone) sides.push({ programs: releasedPrograms(PEER, undo), isPeer: true });
    const bySize = Map.groupBy(rows, (row: Row) => (row === "small" ? Math.round(sites / 10) : sites));
    for (const [count, wanted] of bySize) {
      const folder = await savedRetailer(count);
      for (let run = 1; run <= runs; run += 1) {
        for (const side of sides) {
          const sample = await workingDay(folder, side.programs, wanted, values.troubled);
          (side.isPeer ? peer : own).push(sample);
          say(`${count} sites, run ${run}, ${side.isPeer ? PEER : "this tree"}: ${JSON.stringify(sample)}`);
        }
      }
    }
  } finally {
    await undo.all();
  }
  return { name: `retailer (${sites} sites)`, machine: before, runs, figures: figuresOf(own, peer) };
}

function figuresOf(own: readonly Sample[], peer: readonly Sample[]): Figure[] {
  const all = (samples: readonly Sample[], key: keyof Sample): number[] => samples.flatMap((each) => each[key] ?? []);
  // The median of a row that was not measured is NaN, and so is a goal that depends on it.
  const old = (key: keyof Sample): number => percentile(all(peer, key), 0.5);
  const figure = (name: string, unit: Figure["unit"], key: keyof Sample, atMost = Number.NaN): Figure =>
    figureOf(name, unit, all(own, key), {
      ...(!Number.isNaN(old(key)) && { peer: { name: PEER, value: old(key) } }),
      ...(!Number.isNaN(atMost) && { goal: { of: "median", atMost } }),
    });
  return [
    figure("JSON for the first screen of any page, without the map", "B", "pages", 300_000),
    figure("site ls, in command and hub", "ms", "list", NO_SLOWER * old("list")),
    figure("the hub's time from its start until all sites are back", "ms", "start", 0.6 * old("start")),
    figure("the hub's time for a release to all sites", "ms", "rollout", NO_SLOWER * old("rollout")),
    figure("the hub's time for starting the other runs", "ms", "otherRuns", NO_SLOWER * old("otherRuns")),
    figure("the hub's memory at rest", "MB", "memoryAtRest", NO_SLOWER * old("memoryAtRest")),
    figure("  a minute later", "MB", "memoryLater"),
    figure("  in the small fleet", "MB", "smallMemoryAtRest"),
    figure("the hub's highest memory", "MB", "memory", NO_SLOWER * old("memory")),
    figure("the hub's time for a minute at rest", "ms", "rest", NO_SLOWER * old("rest")),
    figure("JSON of the status, without the map", "B", "statusBytes", 200_000),
    figure("the hub's time for it", "ms", "status", NO_SLOWER * old("status")),
    figure("the hub's time for all requests of fleet status", "ms", "statusCommand", NO_SLOWER * old("statusCommand")),
    figure("release", "ms", "release", NO_SLOWER * old("release")),
    figure("release in the small fleet", "ms", "small"),
    figure("release, against 1.5 times that", "ms", "release", 1.5 * percentile(all(own, "small"), 0.5)),
    figure("starts of Git in the small fleet", "processes", "gitStarts", 50),
    figure("site label", "ms", "label", NO_SLOWER * old("label")),
    figure("a new secret for all sites", "ms", "secret", NO_SLOWER * old("secret")),
    figure("plan", "ms", "plan", NO_SLOWER * old("plan")),
    figure("the hub's data folder", "MB", "disk"),
  ].filter(({ median }) => !Number.isNaN(median));
}
