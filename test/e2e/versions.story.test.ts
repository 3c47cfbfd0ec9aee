import { copyFileSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { VERSION } from "../../shared/version.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { startProgram } from "../lab/demo/program.ts";
import { type Stage, type StageOptions, setStage, until } from "../lab/demo/stage.ts";
import { everySiteRuns, hubKilled, join1, ROLLOUT, runIs, unhealthy, waves } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { longUnlessLast, RELEASES } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";

/**
 * Agents and hub may be of different releases, in either direction. Each pair rolls out with
 * real programs: in waves, back from one that fails, and over a killed hub.
 */
const STORY = [join1, waves, unhealthy, hubKilled];
const LONG_MS = 600_000;
/** The port without TLS serves the old agents as before. */
const TLS = "tls: { names: [localhost], https: { host: 127.0.0.1, port: 0 } }";
const PRESENT = join(import.meta.dirname, "../../dist");

const undo = new Undo();
afterEach(() => undo.all());

async function play(options: Pick<StageOptions, "agentPrograms" | "hubPrograms" | "hubConfig">): Promise<Stage> {
  const stage = await setStage({
    ...options,
    clusters: await labClusters(3, undo, { hasWatchList: true }),
    rollout: ROLLOUT,
    say: () => {},
    undo,
  });
  for (const part of STORY) await part.play(stage, () => {});
  return stage;
}

/** Lines of a log with the level `error`. */
function errorsIn(log: string): string[] {
  return readFileSync(log, "utf8")
    .split("\n")
    .filter((line) => /"level":(?:50|60|"error")/.test(line));
}

async function rollOut(stage: Stage, version: string): Promise<void> {
  await stage.fleet.release({ version, greeting: version });
  await stage.fleet.deploy(version);
  await everySiteRuns(stage, version, stage.sites);
  await runIs(stage, version, "completed");
}

for (const release of RELEASES) {
  test(`agents of ${release} with this hub${longUnlessLast(release)}`, { timeout: LONG_MS }, async () => {
    const old = releasedPrograms(release, undo);
    const stage = await play({ agentPrograms: old, hubConfig: [TLS] });
    if (release !== "0.1.0") await expectObjects(stage);
    // Another version opens the data of an agent, and goes on.
    for (const [version, programs] of [
      ["1.4.0", PRESENT],
      ["1.5.0", old],
    ] as const) {
      for (const site of stage.sites) {
        await site.kill();
        site.programs = programs;
        await site.start();
      }
      await rollOut(stage, version);
    }
    expect(stage.sites.flatMap(({ logFile }) => errorsIn(logFile))).toEqual([]);
    expect(refusalsIn(stage)).toEqual([]);
  });
}

/** Released programs refuse a message that has a field or a code which they do not know. */
function refusalsIn({ dir, sites }: Stage): string[] {
  return [join(dir, "hub.log"), ...sites.map(({ logFile }) => logFile)]
    .flatMap((log) => readFileSync(log, "utf8").split("\n"))
    .filter((line) => /"msg":"(?:message )?refused/.test(line) && /schema|malformed|unsupported/.test(line));
}

/** The hub asks the site for its objects. */
async function expectObjects({ hub }: Stage): Promise<void> {
  await until("the site names its objects", LONG_MS / 10, async () =>
    (await (await fetch(`${hub.url}/api/v1/sites/s-1/objects`)).text()).includes("Deployment"),
  );
}

for (const release of RELEASES.slice(1)) {
  const name = `these agents with the hub ${release}, and its upgrade${longUnlessLast(release)}`;
  test(name, { timeout: LONG_MS }, async () => {
    const stage = await play({ hubPrograms: releasedPrograms(release, undo) });
    await expectObjects(stage);
    await stage.hub.kill();
    stage.hub.programs = PRESENT;
    await stage.hub.start();
    await rollOut(stage, "1.4.0");
    expect(refusalsIn(stage)).toEqual([]);
  });
}

test("these agents with the hub 0.1.0, its upgrade, and the way back @long", { timeout: LONG_MS }, async () => {
  const old = releasedPrograms("0.1.0", undo);
  const stage = await play({ hubPrograms: old });
  expect(refusalsIn(stage)).toEqual([]);
  const { hub, dir } = stage;
  const database = join(dir, "hub/hub.db");
  const log = join(dir, "next-hub.log");

  // The new hub waits: the old one would go on writing to a database that it does not know.
  const next = startProgram("the next hub", join(PRESENT, "skerry-hub.js"), ["run", "--config", hub.configFile], log);
  undo.add(() => next.kill());
  await next.line(({ msg }) => String(msg).includes("an older hub uses this database"), LONG_MS / 10);
  await rollOut(stage, "1.4.0");
  await hub.kill();
  await next.line(({ msg }) => msg === "ready", LONG_MS / 10);
  await rollOut(stage, "1.5.0");
  await next.kill();

  await expect(hub.start()).rejects.toThrow("written by a newer version");
  copyFileSync(`${database}.before-${VERSION}`, database);
  for (const suffix of ["-wal", "-shm"]) rmSync(database + suffix, { force: true });
  await hub.start();
  await until("the hub notices that it is older than its sites", LONG_MS / 10, async () =>
    (await hub.events()).some(({ words }) => words?.includes("restored from an older state")),
  );
  await everySiteRuns(stage, "1.5.0", stage.sites);
});
