/** Follows the steps of CONTRIBUTING.md in a copy of the source. */
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFile } from "../../support/temporary-file.ts";

const ROOT = join(import.meta.dirname, "../../..");
const STEP = /`(\w+)` of\s`([\w/.-]+\.ts)`.*?```ts\n(.*?)```/gs;
/** The clock of the tables begins on a Thursday at noon. */
const PLAY = `
import { runForecast } from "./hub/views/runs/run-forecast.ts";
import { fleetAfter } from "./test/hub/rollout/tables/events.ts";
import { answer } from "./test/hub/rollout/tables/questions.ts";
const play = (events) => {
  const fleet = fleetAfter("a opens, b opens, north completes v1, " + events);
  const { now, decision, fleet: members } = fleet.hub;
  const forecast = runForecast(decision.states.at(-1), { now, members, runs: [], archive: [] });
  const ofSites = ["a runs", "b runs", "a gets", "a prepares"];
  const questions = [...ofSites, "north is", "north is held by", "north status", "north says"];
  return { ...Object.fromEntries(questions.map((each) => [each, answer(fleet, each)])), nextWave: forecast?.nextWave };
};
console.log(JSON.stringify(JSON.parse(process.argv[1]).map(play)));
`;

const HELD = {
  "north is held by": "sunday",
  "north status": "moving",
  "north says": expect.stringContaining("No wave opens on a Sunday"),
  nextWave: { at: expect.stringMatching(/-05T00:00:00/) },
};
const STORIES: [events: string, expected: object][] = [
  ["3d pass, north names v2 canary, sites follow", { ...HELD, "a runs": "v1", "b runs": "v1" }],
  ["3d pass, north names v2 canary, 12h pass, sites follow", { "a runs": "v2", "b runs": "v2" }],
  ["3d pass, north names v2 canary prepared", { ...HELD, "a prepares": "nothing" }],
  ["2d pass, north names v2 canary prepared, 1d pass, each of ab is ready", { ...HELD, "a gets": "nothing" }],
  ["2d pass, north names v2 canary, 1d pass, sites follow", { ...HELD, "a runs": "v2", "b runs": "v1" }],
  ["2d pass, north names v2 canary, a commits, 1d pass, sites follow", { "b runs": "v2", "north is": "completed" }],
];

test("a new reason takes three files, keeps the version from the sites, and reaches released programs as a known kind", () => {
  const cwd = temporaryFile("source");
  for (const path of ["agent", "cli", "hub", "shared", "test", "package.json", "tsconfig.json"])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(cwd, "node_modules"));
  const steps = [...readFileSync(join(ROOT, "CONTRIBUTING.md"), "utf8").matchAll(STEP)];
  expect(steps).toHaveLength(3);
  for (const [, name, file = "", code] of steps) {
    const opening = new RegExp(`^.*(?:const|interface) ${name}\\b.*\n`, "m");
    writeFileSync(join(cwd, file), readFileSync(join(cwd, file), "utf8").replace(opening, `$&${code}`));
  }
  const files = ["hub/views/runs/run-view.ts", "hub/rollout/step.ts"];
  writeFileSync(join(cwd, "check.json"), JSON.stringify({ extends: "./tsconfig.json", include: files }));
  const types = spawnSync(join(ROOT, "node_modules/.bin/tsc"), ["-p", "check.json"], { cwd, encoding: "utf8" });
  expect([types.stdout, types.status]).toEqual(["", 0]);

  const events = JSON.stringify(STORIES.map(([each]) => each));
  const played = spawnSync(process.execPath, ["--input-type=module", "-e", PLAY, events], { cwd, encoding: "utf8" });
  expect(played.stderr).toBe("");
  expect(JSON.parse(played.stdout)).toMatchObject(STORIES.map(([, expected]) => expected));
});
