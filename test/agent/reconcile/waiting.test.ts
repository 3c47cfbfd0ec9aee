import { expect, test, vi } from "vitest";
import { KubeError } from "../../../agent/kube/kube.ts";
import type { OwnerState } from "../../../agent/target/owner-rules.ts";
import { configMap } from "../../support/fleet.ts";
import { assignedLoop } from "./assigned-loop.ts";
import { deployment, labSite } from "./lab-site.ts";

const HOUR = 3_600_000;
const till = (greeting: string) => [configMap("till", { greeting })];

test("a paused agent says why, and the pause does not use up the deadline of an update", async () => {
  const site = await labSite();
  let reason: string | null = null;
  const loop = assignedLoop(site, { pauseReason: () => reason });
  await loop.assign(site.shelve(1, [deployment("till", "stuck")], { health: { holdFor: "0", deadline: "1h" } }));
  await loop.until(() => expect(site.state()).toBe("verifying 1.0.0"));
  reason = "the Lease cannot be renewed";
  loop.clock.jump(2 * HOUR);
  await loop.cycle();
  expect(loop.report()?.problem).toEqual({ kind: "cycle", message: reason });
  reason = null;
  await loop.cycle();
  expect([site.state(), loop.report()?.problem]).toEqual(["verifying 1.0.0", undefined]);
  loop.clock.jump(2 * HOUR);
  await loop.until(() => expect(site.state()).toBe("failed 1.0.0"));
});

test("a dry run without an answer is repeated, and reported once although the error names other ports", async () => {
  const site = await labSite();
  const loop = assignedLoop(site);
  let attempts = 0;
  const apply = vi.spyOn(site.kube, "apply").mockImplementation(async () => {
    attempts += 1;
    throw new KubeError("wait", `no answer at port ${40_000 + attempts}`, { status: 500, reason: "" });
  });
  await loop.assign({ ...site.shelve(1, till("v1")), mode: "prepare" });
  await loop.hurryUntil(300_000, () => expect(attempts).toBeGreaterThan(4));
  expect([loop.report()?.prepared?.[0]?.code, site.events()]).toEqual(["kube", ["prepared"]]);
  apply.mockRestore();
  await loop.hurryUntil(300_000, () => expect(loop.report()?.prepared?.map(({ code }) => code)).toEqual([undefined]));
  expect(await site.names()).toEqual([]);
});

test("a dry run passes without the permission to list nodes", async () => {
  const site = await labSite();
  const loop = assignedLoop(site);
  const list = site.kube.list.bind(site.kube);
  vi.spyOn(site.kube, "list").mockImplementation(async (...request) => {
    if (request[0].kind !== "Node") return await list(...request);
    throw new KubeError("forbidden", "nodes is forbidden", { status: 403, reason: "Forbidden" });
  });
  await loop.assign({ ...site.shelve(1, [deployment("till", "ready")]), mode: "prepare" });
  await loop.until(() => expect(site.cache.preparations()).toHaveLength(1));
  expect(site.cache.preparations()).toMatchObject([{ code: null, words: expect.stringContaining("0 of 1") }]);
});

test("a version from a drive waits for the owner, who sees the steps that the drive names", async () => {
  const site = await labSite();
  const window = { state: "open", changesAt: null } as const;
  const owner: OwnerState = { settings: { approve: true }, window, hold: null, approvals: new Map() };
  const loop = assignedLoop(site, { ownerState: () => owner });
  await loop.assign(site.shelve(1, till("v1")));
  await loop.until(() => expect(site.state()).toBe("committed 1.0.0"));
  const steps = [{ digest: site.shelve(2, till("v2")).digest }];
  const { digest } = site.shelve(3, till("v3"), { from: [1, 2] });
  site.cache.saveAdoption("pos", { id: "a", digest, against: [1, 1], steps });
  await loop.cycle();
  const changes = expect.arrayContaining(["The site first installs 1.1.0."]);
  expect(loop.waiting()).toMatchObject([{ version: "1.2.0", waitsFor: "approval", changes }]);
  expect(loop.report()?.owner?.offers).toMatchObject([{ digest: digest.slice(0, 32), waitsFor: "approval" }]);
  expect(await site.data("till")).toEqual({ greeting: "v1" });
});
