import { expect, test } from "vitest";
import { type DescribedVersion, describeChanges } from "../../../agent/status/describe-changes.ts";
import { updateName } from "../../../agent/status/status.ts";
import { ownerBlock, ownerWindow } from "../../../agent/target/owner-rules.ts";
import { describeBlocked } from "../../../shared/contract/messages/blocked.ts";

const v = (minor: number, more: object = {}): DescribedVersion => ({
  version: `1.${minor}.0`,
  pair: [1, minor],
  ...more,
});
const MIGRATES = { phases: [{ name: "migrate", noReturn: true }] };
const objects = (kind: string, hash: string) => [
  { ref: { apiVersion: "v1", kind, namespace: "shop", name: "till" }, hash },
];
const update = { committed: v(1), others: [], before: objects("ConfigMap", "old"), after: objects("ConfigMap", "new") };

test("the owner reads which steps come first, and which of them cannot be undone", () => {
  const others = [v(2, MIGRATES), v(3, { from: [1, 2] }), v(4, MIGRATES)];
  expect(describeChanges({ ...update, target: v(5, { from: [1, 3] }), others }).changes).toEqual([
    "Settings and other parts that change: till.",
    "The site first installs 1.2.0, then 1.3.0.",
    "Version 1.2.0 changes stored data in a way that the site cannot undo by itself.",
  ]);
});

test("steps that the site does not know are not called harmless", () => {
  expect(describeChanges({ ...update, target: v(5, { from: [1, 3] }) }).changes.join()).toContain(
    "may change stored data",
  );
});

test.for([
  ["pos 1.2.0", { target: v(2, { from: [1, 1] }) }],
  ["the removal of pos", { target: v(2, { remove: true }), after: [] }],
  ["the rollback of pos to 1.0.0", { target: v(0, MIGRATES) }],
  ["a new password or other secret for pos", { target: v(1, MIGRATES), after: objects("Secret", "new") }],
  ["a change of settings for pos", { target: v(1) }],
] as const)("the owner reads that %s waits", ([name, change]) => {
  const described = describeChanges({ ...update, ...change });
  const { version } = change.target;
  expect(updateName({ ...described, bundle: "pos", version, dryRun: null, waitsFor: "approval", message: null })).toBe(
    name,
  );
  expect(described.changes.join()).not.toContain("stored data");
});

test.for([
  { approve: true, synced: true },
  { approve: false, synced: true },
  { approve: false, synced: false },
])("a wait for the owner is not called a hold: %o", ({ approve, synced }) => {
  const settings = { approve, windows: [{ cron: "0 2 * * *", for: "1h", zone: "UTC" }] };
  const owner = {
    settings,
    window: ownerWindow(settings, { now: Date.parse("2026-01-01T12:00:00Z"), synced }),
    hold: null,
    approvals: new Map(),
  };
  const block = ownerBlock(
    { ...v(2), bundle: "pos", objects: "", isFirstInstallation: false },
    null,
    owner,
    () => null,
  );
  expect(describeBlocked({ reason: "held", message: block?.message ?? "", isOfOwner: true })).not.toContain("hold");
});
