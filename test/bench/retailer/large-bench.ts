import { parseArgs } from "node:util";
import { isolateGit } from "../../support/isolate-git.ts";
import { type BenchResult, type Figure, figureOf, machine } from "../figures.ts";
import { type HardDay, hardDay, type StoreName } from "./hard-day.ts";
import { savedRetailer, say } from "./saved-retailer.ts";

const STORES: readonly StoreName[] = ["sqlite", "postgres"];
const MAX_GROWTH = 1.3;
/** After this time, `skerry` gives up on an answer. */
const ANSWER_MS = 30_000;

export const LARGE_RETAILER_HELP: string = `npm run bench -- large-retailer [--sites N] [--against N] [--store sqlite|postgres] [--json]

Plays a restart, a release to all sites and an outage of a third in the fleet of \`retailer\`, once with
each store. The hub has its default lease, and is asked for the status all the while. About 5 % of the
N sites (10500) are offline. Each connected site may cost ${MAX_GROWTH} times as much as in the fleet of
--against (3000).

The times are the hub's processor time, without Git and PostgreSQL. Their limit is what Node needs in
the same run for as many bare TLS connections and signatures. The bench needs Debian's PostgreSQL, and
a \`ulimit -n\` above N.
`;

/** The measurements that `LARGE_RETAILER_HELP` names. */
export async function largeRetailer(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({
    args,
    options: {
      sites: { type: "string", default: "10500" },
      against: { type: "string", default: "3000" },
      store: { type: "string" },
    },
  });
  const [sites, against] = [Number(values.sites), Number(values.against)];
  const stores = STORES.filter((store) => store === (values.store ?? store));
  if (stores.length === 0 || !(sites >= against && against >= 30)) throw new Error(`usage: ${LARGE_RETAILER_HELP}`);
  isolateGit();
  const before = machine();
  const figures: Figure[] = [];
  for (const store of stores) {
    const play = async (count: number): Promise<HardDay> => {
      const day = await hardDay(await savedRetailer(count), store);
      say(`${count} sites, ${store}: ${JSON.stringify(day)}`);
      return day;
    };
    const small = await play(against);
    const large = sites === against ? small : await play(sites);
    figures.push(...figuresOf(large, small, against).map((each) => ({ ...each, name: `${store}: ${each.name}` })));
  }
  return { name: `large-retailer (${sites} sites)`, machine: before, runs: 1, figures };
}

function figuresOf({ costs, memory, answers, endedLeases }: HardDay, small: HardDay, against: number): Figure[] {
  const atMost = (value: number) => ({ goal: { of: "max" as const, atMost: value } });
  const cost = (work: keyof HardDay["costs"]): Figure =>
    figureOf(`${work}, for each site`, "us", [costs[work].us], {
      peer: { name: `with ${against} sites`, value: small.costs[work].us },
      limit: { name: "bare TLS and signatures", value: costs[work].limitUs },
      ...atMost(MAX_GROWTH * small.costs[work].us),
    });
  return [
    cost("restart"),
    cost("release"),
    cost("outage"),
    figureOf("memory at rest", "MB", [memory.atRest], {
      limit: { name: "bare TLS", value: memory.limit },
      ...atMost(1000),
    }),
    figureOf("highest memory", "MB", [memory.peak]),
    figureOf("the longest wait for an answer", "ms", [answers.slowestMs], atMost(ANSWER_MS)),
    figureOf("without an answer", "requests", [answers.failed], atMost(0)),
    figureOf("the lease has ended", "times", [endedLeases], atMost(0)),
  ];
}
