import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { keys, line, rootDocument, signedFiles, signedRoot, signedSite } from "../../support/fleet.ts";
import type { FakeSite } from "./fake-site.ts";
import { HubLab, rollout, siteKey } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = new HubLab();
  for (const id of ["s-1", "s-2"]) lab.addSite(id, { ring: "lab" });
  lab.publish(1);
  lab.publish(2);
  await lab.start();
});

afterEach(() => lab.end());

function sign(id: string, changes: Parameters<typeof signedSite>[0], signer = keys.site): void {
  const record = { id, labels: { ring: "lab" }, bundles: ["pos*"], number: 2, reportKeys: [line(siteKey(id))] };
  const files = signedFiles(`sites/${id}.json`, signedSite({ ...record, ...changes }, signer));
  lab.repository.add(recordBranch(sha256Hex(Buffer.from(id))), files, `record of ${id}`);
}

function planned(run: string): string[] {
  return [...lab.run(run).run.sites].map(([site]) => site).toSorted();
}

test("a retired site is left out of plans, with the reason, and keeps what it runs", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  const before = lab.site("s-2").set;
  sign("s-2", { retired: true });
  await lab.pass(6);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(20);
  expect(planned("pos-2")).toEqual(["s-1"]);
  expect(lab.run("pos-2").run.phase.kind).toBe("completed");
  const [left] = lab.run("pos-2").run.plan.left;
  expect(left).toEqual({ site: "s-2", code: "record", why: "its site record retires it" });
  expect(lab.site("s-2").set?.items).toEqual(before?.items);
});

test("a retired site is told of it, and nothing that it sends is stored", async () => {
  const site = lab.site("s-2");
  await site.hello();
  sign("s-2", { retired: true });
  await lab.pass(6);
  expect(site.relayed).toHaveLength(1);
  lab.commits.length = 0;
  await site.report();
  await site.event({ number: 1, at: "2026-11-02T08:00:00Z", kind: "drift" });
  lab.hub.onViolation({ client: "s-2", message: "is retired" });
  await lab.settle();
  expect(lab.commits).toEqual([]);
});

test("a site that retires during a run becomes ineligible there, and the run continues", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.site("s-2").dark = true;
  lab.deploy(rollout("1.1.0"));
  await lab.pass(6);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("notified");
  sign("s-2", { retired: true });
  await lab.pass(20);
  expect(lab.run("pos-2").run.sites.get("s-2")).toMatchObject({ outcome: "ineligible", code: "record" });
  expect(lab.run("pos-2").run.phase.kind).toBe("completed");
  const retired = lab.hub
    .read()
    .members.filter((member) => member.retired)
    .map(({ id }) => id);
  expect(retired).toEqual(["s-2"]);
});

test("a site with a rejected record gets no new assignments until the record is signed again", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  const roles = { ...rootDocument().roles, site: { keys: ["stranger"], threshold: 1 } };
  lab.repository.add("trust", signedFiles("root/2.json", signedRoot({ number: 2, roles })), "root 2");
  sign("s-1", {}, keys.stranger);
  await lab.pass(6);
  expect(await lab.notices("threshold")).toContainEqual(expect.stringMatching(/^record of s-2: /));
  await lab.kill();
  await lab.start();
  lab.deploy(rollout("1.1.0"));
  await lab.pass(20);
  expect(planned("pos-2")).toEqual(["s-1"]);
  expect(lab.run("pos-2").run.plan.left[0]?.why).toMatch(/^its site record is not valid under root 2: /);
  sign("s-2", {}, keys.stranger);
  await lab.pass(20);
  expect(planned("pos-2")).toEqual(["s-1", "s-2"]);
  expect(lab.site("s-2").set?.items[0]?.version).toBe("1.1.0");
});

describe("a replaced machine", () => {
  /** It has a new key and the next record. Its hello came before the hub had read that record. */
  async function replace(id: string): Promise<FakeSite> {
    const key = ed25519FromSeed(new Uint8Array(32).fill(99));
    const old = lab.site(id);
    await old.say("presence", { online: false, boot: old.boot });
    const box = lab.addBox(id, key);
    box.holds = { root: 1, record: 2 };
    await box.hello();
    sign(id, { reportKeys: [line(key)] });
    return box;
  }

  test("gets the version of its site with the current record, without a new run", async () => {
    lab.deploy(rollout("1.0.0"));
    await lab.pass(20);
    const before = lab.site("s-2").set;
    const box = await replace("s-1");
    await lab.pass(20);
    expect(box.set?.items).toMatchObject([{ version: "1.0.0", record: 2, run: "pos-1" }]);
    expect(lab.site("s-2").set).toEqual(before);
    expect(lab.hub.read().runs.map(({ run }) => [run.id, run.phase.kind])).toEqual([["pos-1", "completed"]]);
    expect(lab.run("pos-1").run.sites.get("s-1")?.outcome).toBe("succeeded");
    const words = "s-1: does not run pos: 1.0.0 is assigned again, with site record 2 instead of 1";
    expect((await lab.notices()).filter((each) => each.includes("again"))).toEqual([words]);
    expect(lab.hub.read().members.find(({ id }) => id === "s-1")?.site.presence).toBe("online");
  });

  test("gets nothing of a run that was aborted before the site had finished", async () => {
    lab.deploy(rollout("1.0.0"));
    await lab.pass(20);
    lab.site("s-1").sick.add("1.1.0");
    lab.deploy(rollout("1.1.0", "failure: { over: 100% }\n"));
    await lab.pass(8);
    await lab.hub.act({ run: "pos-2", verb: "abort", who: "ada", reason: "wrong prices" });
    const box = await replace("s-1");
    await lab.pass(20);
    expect(box.set?.items.map(({ version }) => version) ?? []).not.toContain("1.1.0");
  });
});
