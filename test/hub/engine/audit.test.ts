import { afterEach, beforeEach, expect, test } from "vitest";
import { findBreak } from "../../../shared/audit/chain.ts";
import type { Origin } from "../../../shared/audit/entry.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { keys, line, rootDocument, signedFiles, signedRoot, signedSite } from "../../support/fleet.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites();
});
afterEach(() => lab.end());

const origin: Origin = { by: "session", address: "10.0.0.1", claimedAddress: "192.0.2.9" };
const ada = { who: "ada", reason: "the queue is long", origin };

async function rows() {
  const found = (await lab.store.audit({ limit: 100 })).toReversed();
  expect(findBreak(found)).toBeNull();
  return found;
}

test("a run that a commit starts names its author, and a command its person and what it changed", async () => {
  lab.repository.changed.set("rollouts/pos.yaml", {
    commit: "c".repeat(40),
    name: "Grace",
    email: "grace@example.com",
  });
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "approve: 2"));
  await lab.pass(10);
  await lab.hub.act({ run: "pos-1", verb: "pause", ...ada });
  await lab.hub.act({ run: "pos-1", verb: "pause", ...ada });
  await expect(lab.hub.act({ run: "pos-1", verb: "retry", ...ada, who: "bob" })).rejects.toThrow("no site to retry");
  await lab.pass(2);
  expect(await rows()).toMatchObject([
    {
      who: "Grace <grace@example.com>",
      by: "commit",
      action: "start",
      target: "run pos-1",
      after: { version: "1.0.0", commit: "c".repeat(40) },
    },
    {
      ...ada.origin,
      who: "ada",
      reason: ada.reason,
      action: "pause",
      target: "run pos-1",
      before: { phase: "rolling", wave: "lab" },
      after: { phase: "paused" },
    },
  ]);
});

test("a command that is not stored leaves no row, and one for a site says what was done", async () => {
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "approve: 2"));
  await lab.pass(10);
  lab.faults.store = true;
  await expect(lab.hub.act({ run: "pos-1", verb: "pause", ...ada })).rejects.toThrow();
  lab.faults.store = false;
  await lab.hub.actOnSite({ site: "s-1", verb: "sync", ...ada });
  await lab.hub.actOnFleet({ verb: "pause", ...ada });
  expect((await rows()).slice(1)).toMatchObject([
    { action: "sync", target: "site s-1", before: null, after: { result: "checks its sources now" } },
    { action: "pause", target: "fleet", before: { phase: "rolling" }, after: { run: "pos-1", phase: "paused" } },
  ]);
});

test("each new site record and root has one row, with who signed it and what changed", async () => {
  const [first, second] = [line(keys.stranger), line(keys.head)];
  const record: Parameters<typeof signedSite>[0] = { id: "s-9", labels: { ring: "lab" }, reportKeys: [first] };
  const changes = [{}, { labels: { ring: "shop" } }, { reportKeys: [second] }, { bundles: ["web"] }, { retired: true }];
  for (const [index, change] of changes.entries()) {
    Object.assign(record, change, { number: index + 1 });
    lab.repository.add(recordBranch(sha256Hex("s-9")), signedFiles("sites/s-9.json", signedSite(record)), "record");
    await lab.pass(6);
  }
  const { stranger: _, ...kept } = rootDocument().keys;
  lab.repository.add("trust", signedFiles("root/2.json", signedRoot({ number: 2, keys: kept })), "root 2");
  await lab.pass(6);
  await lab.kill();
  await lab.start();
  await lab.pass(6);
  expect(await rows()).toMatchObject([
    { action: "accept", target: "site s-9", who: "site", before: null, after: { record: 1, signedBy: ["site"] } },
    { action: "relabel", before: { labels: ["ring=lab"] }, after: { labels: ["ring=shop"] } },
    { action: "replace", before: { reportKeys: [first] }, after: { reportKeys: [second] } },
    { action: "change-site", after: { bundles: ["web"] } },
    { action: "retire", before: { retired: false }, after: { retired: true } },
    { action: "change-root", target: "root 2", who: "root", after: { root: 2, removed: ["key stranger"] } },
  ]);
});
