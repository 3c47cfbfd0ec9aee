/** People only release. The hub and the sites do the rest, and delete what nobody needs any more. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { imageOf, noise } from "../support/oci-image.ts";
import type { Shop } from "./shop.ts";
import { passTime, type Story } from "./story.ts";
import { DAY, HOUR, MINUTE } from "./story-clock.ts";

/** A site keeps its last eight versions, and the hub keeps what sites keep. */
const WEEKS = 10;
const VERSIONS = "SELECT version FROM versions";
/** On a busy machine, a jump can cut a site's link. A run then waits for one of these reasons. */
const AFTER_LOST_LINK: ReadonlySet<string> = new Set(["suspect", "silent", "quorum", "reconnecting"]);

export async function release({ fleet }: Story, tag: string): Promise<void> {
  const { registry } = fleet.servers;
  const image = imageOf([noise(tag, 100)]);
  registry.tags.set(`till:${tag}`, image.digest);
  registry.instead = ({ url = "" }, response) => {
    const blob = image.blobs.get(url.slice(url.lastIndexOf("/") + 1));
    if (blob !== undefined) response.end(blob);
    return blob !== undefined;
  };
  fleet.write(
    "fleet/bundles/pos/manifests/till.yaml",
    `{ apiVersion: v1, kind: Namespace, metadata: { name: pos } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: till, namespace: pos }
spec:
  replicas: 1
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec: { containers: [{ name: till, image: "${registry.host}/till:${tag}" }] }
`,
  );
  const lastRun = async (): Promise<string | undefined> => (await fleet.view()).runs.at(-1)?.id;
  const before = await lastRun();
  await fleet.run("skerry release pos");
  await fleet.clock.until(async () => expect(await lastRun()).not.toBe(before));
}

export async function waitForCompletion({ fleet }: Story): Promise<void> {
  await fleet.clock.until(async () => {
    const { phase, words, heldBy = [] } = (await fleet.view()).runs.at(-1) ?? {};
    if (heldBy.some(({ reason }) => AFTER_LOST_LINK.has(reason))) await fleet.clock.jump(10 * MINUTE);
    expect(phase, words).toBe("completed");
  });
}

/** Waits until the cluster runs the tag, and the hub knows that the site has committed it. */
export async function waitForCommit({ fleet }: Story, shop: Shop, tag: string): Promise<void> {
  await fleet.clock.until(async () => {
    expect(await shop.tags()).toEqual([tag]);
    const { version } = (await fleet.view()).runs.at(-1) ?? {};
    expect((await shop.view())?.bundles).toMatchObject([{ state: "committed", version }]);
  });
}

/** The planned waves update the lab, and the other site an hour later. */
async function followWaves(story: Story, tag: string): Promise<void> {
  const { fleet, lab, late } = story;
  await waitForCommit(story, lab, tag);
  // The commit was up to a few minutes ago.
  await passTime(story, 45 * MINUTE);
  expect(await late.tags()).not.toContain(tag);
  await fleet.clock.until(async () => expect(await late.tags()).toContain(tag), 4 * MINUTE);
  await waitForCommit(story, late, tag);
  await waitForCompletion(story);
}

export async function rollOut(story: Story, tag: string): Promise<void> {
  await release(story, tag);
  await followWaves(story, tag);
}

export async function firstRelease(story: Story): Promise<void> {
  const { fleet } = story;
  await rollOut(story, "0");
  const statuses = (): string[] =>
    fleet.servers.receiver.requests.filter(({ path }) => path.includes("/statuses/")).map(({ body }) => body);
  await fleet.clock.until(() => expect(statuses().at(-1)).toContain('"state":"success"'));
}

export async function weeklyReleases(story: Story): Promise<void> {
  const { fleet, lab } = story;
  const firstVersion = join(fleet.hubFolder, "data/mirror/bundles/pos/0.1.0");
  expect([existsSync(firstVersion), lab.stored(VERSIONS)]).toEqual([true, ["0.1.0"]]);
  for (let week = 1; week <= WEEKS; week += 1) {
    await passTime(story, 7 * DAY);
    await rollOut(story, String(week));
  }
  await fleet.clock.until(async () => {
    const runs = (await fleet.api<RolloutList>("rollouts")).runs.map(({ id }) => id);
    expect(runs).not.toContain("pos-1");
    expect(runs).toContain("pos-6");
    expect(existsSync(firstVersion)).toBe(false);
  }, HOUR);
  expect(lab.stored(VERSIONS)).not.toContain("0.1.0");
  expect(fleet.alerts(), "months without trouble send no alert").toEqual([]);
}

export async function badRelease(story: Story): Promise<void> {
  const { fleet, lab, late } = story;
  const before = await lab.tags();
  await release(story, "stuck");
  await fleet.clock.until(async () => expect(await lab.tags()).toContain("stuck"));
  await fleet.clock.jump(10 * MINUTE);
  await fleet.clock.until(async () => expect(await lab.tags()).toEqual(before));
  await fleet.clock.until(() => expect(fleet.alerts()).toContain("paused open"));
  expect(await late.tags()).toEqual(before);
  await rollOut(story, "fixed");
  await fleet.clock.until(() => expect(fleet.alerts()).toContain("paused ended"), 5 * MINUTE);
}

export async function freezeEnds(story: Story): Promise<void> {
  const { fleet, lab } = story;
  await fleet.run("skerry fleet pause --until 3d --reason holidays");
  await release(story, "thawed");
  await passTime(story, 2 * DAY);
  expect(await lab.tags()).not.toContain("thawed");
  await passTime(story, DAY - HOUR);
  await fleet.clock.jump(HOUR);
  await followWaves(story, "thawed");
}
