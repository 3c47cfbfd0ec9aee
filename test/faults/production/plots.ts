/** These two plots state what the manual promises. Each story puts one fault into one of them. */
import assert from "node:assert/strict";
import { waitUntil } from "../../support/wait.ts";
import type { HubMachine } from "./hub-machine.ts";
import { type Platform, rolesOf } from "./platform.ts";
import { PATIENCE } from "./sites.ts";

export interface Scene extends Platform {
  leader: HubMachine;
  standby: HubMachine;
  /** The canary runs the release `next`, and the other sites still run `last`. */
  last: number;
  next: number;
}

export type Plot = (platform: Platform) => Promise<void>;

const MAY_BE_LOST = /a pause or a revert since (\S+) may have been lost/;

/**
 * A site is held just before the fault. The rollout must continue without a person, and the hold
 * must last.
 */
export function survives(fault: (scene: Scene) => Promise<void>): Plot {
  return async (platform) => {
    const scene = await beginRollout(platform);
    const { operator, sites, last, next } = scene;
    await operator.run(`skerry site hold s-3 --reason "before release ${next}"`);
    await fault(scene);
    await passCanary(scene);
    await operator.sees("skerry fleet status", /1 site is held/);
    await sites.stayAt(next, next, last);
    await operator.run(`skerry site release s-3 --reason "after release ${next}"`);
    await finishRollout(scene);
    for (const history of sites.histories) assert.deepEqual(history.slice(history.indexOf(next)), [next]);
  };
}

/**
 * The fault loses the command that `decide` gives. The hub must say so, and the release must reach
 * no further site until a person resumes.
 */
export function loses(command: string, fault: (scene: Scene, decide: () => Promise<void>) => Promise<void>): Plot {
  return async (platform) => {
    const scene = await beginRollout(platform);
    const { operator, sites, alerts, last, next } = scene;
    alerts.length = 0;
    let decidedAt = 0;
    await fault(scene, async () => {
      await operator.run(`skerry ${command} --reason "release ${next} is bad"`);
      decidedAt = Date.now();
    });
    sites.stalled = null;
    await operator.sees("skerry fleet status", MAY_BE_LOST);
    const alert = await waitUntil(
      () => alerts.find((body) => body.includes('"kind":"restored"')),
      "an alert",
      PATIENCE,
    );
    assert.ok(Date.parse(MAY_BE_LOST.exec(alert)?.[1] ?? "") <= decidedAt, alert);
    await operator.sees("skerry fleet status", /3 healthy/);
    const isRevert = command.includes("revert");
    await sites.stayAt(isRevert ? last : next, last, last);

    // A person repeats the command, as the hub advises. It must outlast the pause of the hub.
    await operator.run(`skerry rollout ${isRevert ? "revert" : "pause"} pos --reason "release ${next} is still bad"`);
    await operator.run(`skerry fleet resume --reason "the loss is repaired"`);
    await sites.stayAt(isRevert ? last : next, last, last);
    // Each release renames a Service, so the next one deletes the same Service as the reverted one.
    if (isRevert) await operator.release(`--accept reverted:1.0.${next - 1}`);
    else await operator.run(`skerry rollout resume pos --reason "release ${next} is good"`);
    await finishRollout(scene);
  };
}

/** Lets the canary become healthy, and waits until the site that is not held has followed. */
export async function passCanary({ sites, last, next }: Scene): Promise<void> {
  sites.stalled = null;
  await sites.reach(next, next, last);
}

export async function beginRollout(platform: Platform): Promise<Scene> {
  const { operator, sites, hubs } = platform;
  await operator.sees("skerry rollout ls", /completed/);
  const [last, next] = [operator.lastRelease, operator.lastRelease + 1];
  sites.stalled = next;
  await operator.release();
  await sites.reach(next, last, last);
  return { ...platform, ...(await rolesOf(hubs)), last, next };
}

/** No story starts a hub that it has not killed, so this also notices a hub that has crashed. */
export async function finishRollout({ operator, sites, hubs, violations }: Platform): Promise<void> {
  const { lastRelease: release } = operator;
  await sites.reach(release, release, release);
  await rolesOf(hubs);
  await operator.sees("skerry fleet status", /^[^✗]*3 sites: 3 healthy[^✗]*$/);
  assert.deepEqual(violations, []);
}
