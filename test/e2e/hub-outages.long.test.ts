/** Kills, freezes and fails over the real hub during a rollout, while people use commands. */
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, expect, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import type { FleetView } from "../../shared/contract/api/fleet.ts";
import { type SimulatedFleet, simulatedFleet } from "../lab/demo/simulated-fleet.ts";
import { Undo } from "../lab/demo/undo.ts";
import { seeded } from "../support/clock.ts";
import { PATIENCE_MS, waitFor, waitUntil } from "../support/wait.ts";

const SEED = Number(process.env["SKERRY_SEED"] ?? 1);
const OUTAGES = 8;
const ROLLOUT = "point-of-sale";
/** The run cannot end before the last site has come online. */
const RULES = { sites: {}, waves: [{ name: "all", success: "100%" }], site: { deadline: "1h", offlineAfter: "1h" } };

const undo = new Undo();
afterEach(() => undo.all());

interface Result {
  code: number;
  output: string;
}

function start({ hub }: SimulatedFleet, line: string): { lines: string[]; result: Promise<Result> } {
  const lines: string[] = [];
  const print = (text: string) => lines.push(text);
  const environment = { folder: tmpdir(), now: Date.now(), env: { SKERRY_HUB: hub.url }, print, printError: print };
  const result = runSkerry(line.split(" "), environment).then((code) => ({ code, output: lines.join("\n") }));
  return { lines, result };
}

async function heldSites({ hub }: SimulatedFleet): Promise<string[]> {
  const response = await fetch(`${hub.url}/api/v1/fleet`, { headers: { connection: "close" } });
  const { sites } = (await response.json()) as FleetView;
  return sites.flatMap(({ id, heldSince }) => (heldSince === null ? [] : id));
}

test(`no command misleads while the hub is killed, frozen and replaced (seed ${SEED})`, async () => {
  const random = seeded(SEED);
  const fleet = await simulatedFleet(OUTAGES + 1, undo);
  await fleet.restart(0, []);
  await fleet.open(fleet.sites);
  const online = fleet.sites.slice(0, OUTAGES);
  await fleet.sites.at(-1)?.disconnect();
  await fleet.release("Release", [{ bundle: ROLLOUT, version: "1.1.0", rollouts: { [ROLLOUT]: RULES } }]);
  await waitFor(async () => expect((await start(fleet, "rollout ls").result).output).toContain("1.1.0"));
  const watch = start(fleet, `rollout watch ${ROLLOUT}`);
  await waitUntil(() => watch.lines.length > 0);

  const holds = new Map<string, Result>();
  for (const [index, { id }] of online.entries()) {
    // The first freeze lasts until the commands have given up, so that the hub reads them too late.
    const isLast = index === OUTAGES - 1;
    const isFreeze = index === 0 || (!isLast && random() < 0.3);
    const failOver = isLast ? await fleet.addStandby() : null;
    const fault = sleep(index === 0 ? 0 : 120 * random()).then(() =>
      process.kill(fleet.hub.pid(), isFreeze ? "SIGSTOP" : "SIGKILL"),
    );
    const hold = start(fleet, `site hold ${id} --reason outage --who ada`).result;
    await fault;
    await (index === 0 ? hold : sleep(2_000 * random()));
    if (isFreeze) process.kill(fleet.hub.pid(), "SIGCONT");
    const restart = isFreeze ? null : (failOver?.(online) ?? fleet.restart(0, online));
    // Whenever the hub answers, it knows the run.
    await waitUntil(
      async () => {
        const { code, output } = await start(fleet, "rollout ls").result;
        expect(output).toMatch(code === 0 ? /1\.1\.0/ : /^unreachable: /);
        return code === 0;
      },
      "the hub answers",
      { withinMs: 2 * PATIENCE_MS },
    );
    await restart;
    holds.set(id, await hold);
  }

  const held = await heldSites(fleet);
  for (const [id, { code, output }] of holds) {
    const isUnknown = code !== 0 && output.includes("It is unknown whether");
    if (!isUnknown) expect(held.includes(id), output).toBe(code === 0);
  }
  for (const id of held) await start(fleet, `site release ${id} --reason over --who ada`).result;
  await fleet.connect(fleet.sites.slice(-1));
  const { code, output } = await watch.result;
  expect(code, output).toBe(0);
  expect(output).toContain("keeps trying");
});
