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

/** Returns a copy of the source, in which the three steps under this heading are done. */
function afterSteps(heading: string): string {
  const cwd = temporaryFile("source");
  for (const path of ["agent", "cli", "hub", "shared", "test", "package.json", "tsconfig.json"])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  symlinkSync(join(ROOT, "node_modules"), join(cwd, "node_modules"));
  const sections = readFileSync(join(ROOT, "CONTRIBUTING.md"), "utf8").split("\n## ");
  const steps = [...(sections.find((section) => section.startsWith(heading)) ?? "").matchAll(STEP)];
  expect(steps).toHaveLength(3);
  for (const [, name, file = "", code] of steps) {
    const opening = new RegExp(`^.*(?:const|interface|type|function) ${name}\\b.*\n`, "m");
    const text = readFileSync(join(cwd, file), "utf8");
    writeFileSync(
      join(cwd, file),
      text.replace(opening, (line) => `${line}${code}`),
    );
  }
  const files = ["hub/views/runs/run-view.ts", "hub/rollout/step.ts"];
  writeFileSync(join(cwd, "check.json"), JSON.stringify({ extends: "./tsconfig.json", include: files }));
  const types = spawnSync(join(ROOT, "node_modules/.bin/tsc"), ["-p", "check.json"], { cwd, encoding: "utf8" });
  expect([types.stdout, types.status]).toEqual(["", 0]);
  return cwd;
}

function play(cwd: string, script: string, ...args: string[]): unknown {
  const played = spawnSync(process.execPath, ["--input-type=module", "-e", script, ...args], { cwd, encoding: "utf8" });
  expect(played.stderr).toBe("");
  return JSON.parse(played.stdout);
}

test("a new reason of a run takes three files, keeps the version from the sites, and has a known label", () => {
  const cwd = afterSteps("Add a reason why a run waits");
  const events = JSON.stringify(STORIES.map(([each]) => each));
  expect(play(cwd, PLAY, events)).toMatchObject(STORIES.map(([, expected]) => expected));
});

const PLAY_METERED = `
import { fleetView } from "./hub/views/fleet/fleet-view.ts";
import { siteList } from "./hub/views/sites/site-list.ts";
import { fleetAfter } from "./test/hub/rollout/tables/events.ts";
import { snapshotOf } from "./test/hub/views/sample.ts";
import { step } from "./hub/rollout/step.ts";
const { hub } = fleetAfter("a opens, north completes v1, the fleet is frozen, north names v2");
const [member] = hub.fleet.values();
const fleet = new Map([[member.id, { ...member, labels: { ...member.labels, link: "metered" } }]]);
const facts = { ...hub.state(), members: fleet, fleetPauses: [] };
const { now } = hub;
const { runs } = step({ bundle: "pos", runs: [...facts.runs.values()], hub: facts, fleet, reconnecting: null, now });
const snapshot = snapshotOf({ now, members: [...fleet.values()], runs: runs.map((run) => ({ ...run, openWave: 0, verbs: [] })) });
const [site] = siteList(snapshot, new Map(), { selector: {}, waiting: false, limit: 1 }).sites;
console.log(JSON.stringify({ site: site.bundles[0].why, run: fleetView(snapshot).runs.at(-1).words }));
`;

test("a new reason of a site takes three files, and is what people read about the site and its run", () => {
  expect(play(afterSteps("Add a reason why a site waits"), PLAY_METERED)).toEqual({
    site: "gets 1.2.0 when its link is no longer metered",
    run: expect.stringMatching(/too few sites are available\..* a \(waiting for a cheaper link\) is deferred\./),
  });
});
