/** A site repairs itself and its cluster, and ends holds and suspensions on time. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import { expect } from "vitest";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { release, waitForCommit, waitForCompletion } from "./releases.ts";
import { DEPLOYMENT } from "./shop.ts";
import { passTime, type Story } from "./story.ts";
import { HOUR, MINUTE } from "./story-clock.ts";

const KEYS = "/api/v1/namespaces/skerry-system/secrets/skerry-site";

export async function driftIsCorrected({ fleet, lab }: Story): Promise<void> {
  const tags = await lab.tags();
  const keys = objectAt(await lab.kube("GET", KEYS), "data");
  // The kubelet replaces the token's file about once an hour.
  writeFileSync(lab.cluster.agentTokenFile, "the-second-token");
  lab.cluster.lab?.forbid.push({ user: "first", verb: "*", resource: "*" });
  await lab.kube("DELETE", DEPLOYMENT);
  await lab.kube("DELETE", KEYS);
  await fleet.clock.until(async () => {
    await lab.kube("GET", DEPLOYMENT);
    expect(await lab.tags()).toEqual(tags);
    expect(objectAt(await lab.kube("GET", KEYS), "data")).toEqual(keys);
  });
}

export async function suspensionEnds(story: Story): Promise<void> {
  const { fleet, lab } = story;
  const tags = await lab.tags();
  await fleet.run(`skerry-agent suspend pos --for 2h --config ${lab.config}`);
  const containers = [{ name: "till", image: "registry.example/till:edited" }];
  await lab.kube("PATCH", DEPLOYMENT, { spec: { template: { spec: { containers } } } });
  await fleet.clock.until(async () => expect(await lab.tags()).toEqual(["edited"]));
  await passTime(story, HOUR);
  expect(await lab.tags()).toEqual(["edited"]);
  await fleet.clock.until(async () => expect(await lab.tags()).toEqual(tags), 20 * MINUTE);
}

/** The agent asks `adjtimex` first, so a script of that name plays the kernel. */
export async function clockGetsSynced({ fleet, lab }: Story): Promise<void> {
  for (const [returnValue, synced] of [
    [5, false],
    [0, true],
  ] as const) {
    writeFileSync(join(fleet.home, "bin/adjtimex"), `#!/bin/sh\necho "return value = ${returnValue}"\n`, {
      mode: 0o755,
    });
    await fleet.clock.until(async () => {
      const status: unknown = JSON.parse(await fleet.run(`skerry-agent status -o json --config ${lab.config}`));
      expect(status).toMatchObject({ running: { synced } });
    }, 10 * MINUTE);
  }
}

export async function crashIsCounted({ fleet, late }: Story): Promise<void> {
  expect(late.cluster.lab?.containers.crash({ how: "oom", app: "till" })).toBe(1);
  await fleet.clock.until(async () => {
    expect(await fleet.run("skerry site ls --state crashing")).toContain(late.id);
    expect(existsSync(join(late.dataDir, "crashes.json"))).toBe(true);
  }, 5 * MINUTE);
}

export async function databaseIsDamaged(story: Story): Promise<void> {
  const { fleet, late } = story;
  const tags = await late.tags();
  // The agent would accept a change of any other table as the write of another program.
  new Sqlite(join(late.dataDir, "agent.db")).exec("UPDATE checksum SET total = total + 1").close();
  await fleet.clock.until(() => expect(late.agent.hasEnded).toBe(true), 5 * MINUTE);
  late.startAgain();
  await late.kube("DELETE", DEPLOYMENT);
  await fleet.clock.until(async () => {
    await late.kube("GET", DEPLOYMENT);
    expect(await late.tags()).toEqual(tags);
  });
  expect(existsSync(join(late.dataDir, "agent.db.damaged-1"))).toBe(true);
}

export async function holdEnds(story: Story): Promise<void> {
  const { fleet, lab, late } = story;
  for (const shop of [lab, late]) writeFileSync(join(shop.dataDir, "hold"), "the shop is open");
  await release(story, "held");
  await passTime(story, HOUR);
  expect(await lab.tags()).not.toContain("held");
  rmSync(join(lab.dataDir, "hold"));
  await waitForCommit(story, lab, "held");
  // Nobody deletes the file at the other site, but a hold lasts a day at most.
  await passTime(story, 21 * HOUR);
  expect(await late.tags()).not.toContain("held");
  await fleet.clock.jump(6 * HOUR);
  await waitForCommit(story, late, "held");
  await waitForCompletion(story);
  rmSync(join(late.dataDir, "hold"));
}
