/**
 * `npm run faults [-- kill|field|production] [--points N|all] [--program agent|hub|skerry] [--story
 * NAME] [--seed S]`.
 * `kill`: each program is killed at each of its effects, started again, and must lose nothing.
 * `field`: a site that has joined survives faults of disks and clocks, and power cuts.
 * `production`: each part of the production set-up fails in the middle of a rollout.
 */
import { MEMORY_FOLDER } from "../support/memory-folder.ts";
import { parseOptions } from "../support/parse-options.ts";
import { closeWith } from "../support/run-vitest.ts";
import { neverTried } from "./effects.ts";
import { playField } from "./field/play.ts";
import {
  choose,
  discover,
  every,
  interleave,
  isBad,
  isTried,
  lineOf,
  placeIn,
  type Result,
  type Shot,
  shoot,
  twice,
} from "./kill.ts";
import { placeOf } from "./killing-journal.ts";
import { playProduction } from "./production/play.ts";
import { PRODUCTION_STORIES } from "./production/stories.ts";
import { FIELD_STORIES, STORIES } from "./stories.ts";
import { bundleVictims } from "./victims.ts";

const AT_ONCE = 8;

const { values, positionals } = parseOptions({
  options: {
    points: { type: "string", default: "all" },
    program: { type: "string" },
    story: { type: "string" },
    seed: { type: "string", default: "1" },
  },
  allowPositionals: true,
});
const [what] = positionals;
const isField = what === "field" || (what === undefined && values.program === undefined);
const fieldStories = FIELD_STORIES.filter(({ story }) => isField && story === (values.story ?? story));
const productionStories = PRODUCTION_STORIES.filter(
  ({ story }) => what === "production" && (values.story?.split(",").includes(story) ?? true),
);
const scenarios = STORIES.filter(
  ({ program, story }) =>
    (what ?? "kill") === "kill" &&
    (values.program === undefined || program === values.program) &&
    (values.story === undefined || story === values.story),
);
if (scenarios.length + fieldStories.length + productionStories.length === 0) {
  process.stderr.write(
    "usage: npm run faults [-- kill|field|production] [--points N|all] [--program NAME] [--story NAME] [--seed S]\n",
  );
  process.exit(2);
}
process.env["TMPDIR"] = MEMORY_FOLDER;
const victims = await bundleVictims();
try {
  const counts = await (what === "production" ? playProduction(productionStories) : playField(fieldStories, victims));
  if (scenarios.length > 0) {
    const kills = await playKills();
    for (const result of ["passed", "failed", "skipped"] as const) counts[result] += kills[result];
  }
  closeWith(counts);
} finally {
  victims.remove();
}

/** Prints one line for each place. */
async function playKills(): Promise<{ passed: number; failed: number; skipped: number }> {
  const seed = Number(values.seed);
  const started = performance.now();
  const tallies = await Promise.all(
    scenarios.map(async (scenario) => ({ scenario, tally: await discover(scenario, victims) })),
  );
  const places = tallies.reduce((sum, { tally }) => sum + Object.keys(tally).length, 0);
  const byStory = tallies.map(({ scenario, tally }): Shot[] => {
    const share = Math.round((Number(values.points) * Object.keys(tally).length) / places);
    const points = values.points === "all" ? every(tally) : choose(tally, share, seed);
    return points.map((point) => ({ scenario, point }));
  });
  const shots = interleave([...byStory, twice(tallies, seed)]);
  process.stdout.write(
    `${places} places of ${scenarios.length} stories; ${shots.length} points, seed ${values.seed}\n`,
  );
  const waiting = Map.groupBy(shots, placeIn);
  const shown = new Map<string, Result[]>();
  const results = await shoot(shots, victims, AT_ONCE, (result) => {
    const place = placeIn(result);
    const group = [...(shown.get(place) ?? []), result];
    shown.set(place, group);
    if (group.length === waiting.get(place)?.length) process.stdout.write(`${lineOf(place, group)}\n`);
  });
  const doubles = results.filter(({ again }) => again !== undefined);
  const both = doubles.filter(({ killed }) => killed === 2).length;
  process.stdout.write(`${both} of ${doubles.length} had their second kill\n`);
  process.stdout.write(`${results.length} points in ${((performance.now() - started) / 1000).toFixed(0)} s\n`);
  // Only all stories together reach all effects.
  const never =
    scenarios.length < STORIES.length ? [] : neverTried(results.filter(isTried).map(({ point }) => placeOf(point)));
  for (const effect of never) process.stdout.write(`${effect}: no story reaches it\n`);
  const failed = results.filter(isBad).length + never.length;
  const passed = results.filter((result) => !isBad(result) && isTried(result)).length;
  return { passed, failed, skipped: results.length + never.length - failed - passed };
}
