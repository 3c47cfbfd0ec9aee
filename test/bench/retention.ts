import { join } from "node:path";
import { parseArgs } from "node:util";
import Sqlite from "better-sqlite3";
import { formatTimestamp, shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import { DAY_MS, MirrorLab } from "../hub/mirror/mirror-lab.ts";
import { type BenchResult, figureOf, machine } from "./figures.ts";

const DAILY_RELEASES = 10;
/** An agent sends these events for an update without trouble. */
const EVENTS = ["assigned", "applying", "committed"] as const;

/**
 * `[--sites N] [--days N] [--retention DAYS]`: measures the SQLite database and the mirror after
 * each day with ten releases. The hub is real, and the clock and the sites are simulated.
 */
export async function retention(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({
    args,
    options: {
      sites: { type: "string", default: "300" },
      days: { type: "string", default: "6" },
      retention: { type: "string", default: "4" },
    },
  });
  const before = machine();
  const lab = new MirrorLab();
  lab.retentionMs = Number(values.retention) * DAY_MS;
  for (let site = 1; site <= Number(values.sites); site += 1) lab.addSite(`shop-${site}`, {});
  const [megabytes, files]: [number[], number[]] = [[], []];
  try {
    await lab.start();
    await Promise.all([...lab.sites.values()].map((site) => site.hello()));
    for (let number = 1; number <= Number(values.days) * DAILY_RELEASES; number += 1) {
      await release(lab, number);
      if (number % DAILY_RELEASES !== 0) continue;
      megabytes.push(databaseBytes(lab) / 1e6);
      files.push(lab.countFiles());
    }
  } finally {
    await lab.end();
  }
  const figures = Object.entries({ database: megabytes, mirror: files }).flatMap(([name, sizes]) => {
    const growth = (day: number): number => (sizes.at(day) ?? 0) - (sizes.at(day - 1) ?? 0);
    return [
      ...sizes.map((size, day) => figureOf(`${name} after day ${day + 1}`, sizes === files ? "files" : "MB", [size])),
      figureOf("  growth on the last day, against the third", "%", [(100 * growth(-1)) / growth(2)], {
        goal: { of: "median", atMost: 10 },
      }),
    ];
  });
  return { name: `retention (${values.sites} sites, ${values.retention} days)`, machine: before, runs: 1, figures };
}

async function release(lab: MirrorLab, number: number): Promise<void> {
  // `skerry` restarts the branch of a bundle after 100 versions, which a short bench never reaches.
  lab.release(number, { restartsBranch: number % DAILY_RELEASES === 1 });
  await lab.play(1, DAY_MS / DAILY_RELEASES);
  while (lab.run(`pos-${number}`).run.phase.kind !== "completed") await lab.play(1);
  const { target } = lab.run(`pos-${number}`).run;
  const common = { at: formatTimestamp(lab.clock.now()), bundle: "pos", digest: shortenDigest(target.digest) };
  const events = EVENTS.map((kind, index) => ({ ...common, kind, number: EVENTS.length * (number - 1) + index + 1 }));
  await Promise.all([...lab.sites.values()].map((site) => site.event(...events)));
  lab.commits.length = 0;
}

function databaseBytes({ dir }: MirrorLab): number {
  const database = new Sqlite(join(dir, "hub.db"), { readonly: true });
  const bytes = database
    .prepare("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
    .pluck()
    .get();
  database.close();
  return Number(bytes);
}
