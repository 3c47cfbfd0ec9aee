import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/contract/api/fleet.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { OPENED_AT, openStoredFleet, PREVIOUS_RELEASE } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { waitUntil } from "../support/wait.ts";

/** Scripts select sites by the causes of their findings, so a new finding must never replace a released one. */

const LONG = { timeout: 900_000 };
/** By then, all sites of the fleet count as offline, because no agent runs. */
const LATER_MS = 86_400_000;

const undo = new Undo();
afterEach(() => undo.all());

/** Starts the hub in the folder `programs`, and returns a function that reads its findings. */
async function findingsOf(afterMs: number, programs: string): Promise<() => Promise<string[]>> {
  const fleet = await openStoredFleet(PREVIOUS_RELEASE, undo, {
    programs,
    at: new Date(Date.parse(OPENED_AT[PREVIOUS_RELEASE]) + afterMs).toISOString(),
    isClockStopped: true,
  });
  await fleet.startHub();
  const commit = (await fleet.run("git rev-parse origin/main")).out.trim();
  const hasReadGit = async () => /pos-\d/.test((await fleet.run(`skerry rollout status pos --commit ${commit}`)).out);
  await waitUntil(hasReadGit, "the hub has read the fleet repository", { everyMs: 1_000 });
  return async () => {
    const { findings = [], sites } = await new FleetStory(fleet).get<FleetView>("fleet");
    return [...findings, ...sites.flatMap((site) => site.findings ?? [])].map(({ cause, site, run, bundle }) =>
      [cause, site, run, bundle].filter(Boolean).join(" "),
    );
  };
}

test.each([0, LATER_MS])(
  "after %i ms, the stored fleet has all findings that its release gave it",
  LONG,
  async (afterMs) => {
    const released = await (await findingsOf(afterMs, releasedPrograms(PREVIOUS_RELEASE, undo)))();
    await undo.all();
    expect(released.length).toBeGreaterThan(0);
    const read = await findingsOf(afterMs, join(import.meta.dirname, "../../dist"));
    await eventually(async () => {
      const present = await read();
      expect(released.filter((finding) => !present.includes(finding))).toEqual([]);
    });
  },
);
