import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { userOf } from "../../../hub/people/provider-claims.ts";
import { Sessions } from "../../../hub/people/sessions.ts";
import { notice } from "../../../hub/store/notice.ts";
import { quiet } from "../../support/quiet-log.ts";
import { serveApi } from "../http/serve.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites();
  const ada = { name: "ada", hash: "h1", roles: ["admin"], emails: ["lovelace@example.com"], createdAt: 0 } as const;
  await lab.store.createToken(ada, notice(0, "run", "ada came"));
});

afterEach(() => lab.end());

const commit = "c".repeat(40);
const rolloutBy = (name: string, email: string) =>
  lab.repository.changed.set("rollouts/pos.yaml", { commit, name, email });
const approve = (run: string, who: string, wave?: string) =>
  lab.hub.act({ run, verb: "approve", who, reason: "looked at it", ...(wave !== undefined && { wave }) });

test("a wave waits for its approvals, and the author of the commit cannot approve", async () => {
  rolloutBy("A. Lovelace", "Lovelace@example.com");
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "approve: 2"));
  await lab.pass(10);
  const { run, heldBy } = lab.run("pos-1");
  expect(run).toMatchObject({ startedBy: "ada", commit, phase: { kind: "rolling", wave: 0 } });
  expect(heldBy).toMatchObject([{ kind: "approval", wave: "lab", given: [], needed: 2, notBy: "ada" }]);
  await expect(approve("pos-1", "ada", "lab")).rejects.toThrow("ada started pos-1: somebody else must approve");
  await approve("pos-1", "bob", "lab");
  await approve("pos-1", "bob", "lab");
  await lab.pass(2);
  expect(lab.run("pos-1").heldBy[0]).toMatchObject({ given: ["bob"] });
  await approve("pos-1", "cleo", "lab");
  await lab.pass(8);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  expect(await lab.notices()).toContain("pos-1: wave lab approved by cleo: looked at it");
});

test("an emergency rollout starts after two approvals; an author without a token is named as in Git", async () => {
  rolloutBy("Grace Hopper", "grace@example.com");
  lab.deploy(rollout("1.0.0", "lane: emergency\n"));
  await lab.pass(6);
  expect(lab.run("pos-1").heldBy[0]).toMatchObject({
    kind: "approval",
    wave: null,
    notBy: "Grace Hopper <grace@example.com>",
  });
  await approve("pos-1", "bob");
  await lab.kill();
  await lab.start();
  await approve("pos-1", "ada");
  await lab.pass(5);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
});

test("an author who signs in at the identity provider with the address of the commit cannot approve", async () => {
  rolloutBy("Grace Hopper", "Grace@example.com");
  lab.deploy(rollout("1.0.0", "lane: emergency\n"));
  await lab.pass(6);
  await expect(approve("pos-1", "grace@example.com")).rejects.toThrow("somebody else must approve");
});

test("an author with the name of a person in Git cannot approve either", async () => {
  rolloutBy("Ada", "somewhere@example.net");
  lab.deploy(rollout("1.0.0", "lane: emergency\n"));
  await lab.pass(6);
  expect(lab.run("pos-1").run.startedBy).toBe("ada");
});

/** Signs in with these claims of an identity provider, and approves over HTTP. Returns the status. */
async function approveAs(claims: object): Promise<number> {
  const { store, clock } = lab;
  const groups = [{ group: "ops", roles: ["approver" as const] }];
  const people = { store, groups, provider: null };
  const sessions = new Sessions({ ...people, stored: [], writer: { commit: async () => {} }, clock, log: quiet });
  const user = userOf({ sub: "u-1", groups: ["ops"], ...claims }, { issuer: "https://id.test", groupsClaim: "groups" });
  const secret = await sessions.startWithUser(
    { ...user, refreshToken: null },
    { by: "none", address: "", claimedAddress: null },
  );
  const { url } = await serveApi(lab.hub, { people: { ...people, sessions } });
  const request = { method: "POST", headers: { authorization: `Bearer ${secret}` }, body: '{"reason":"fine"}' };
  return (await fetch(`${url}/api/v1/rollouts/pos/runs/pos-1/approve`, request)).status;
}

test.each([
  ["grace@example.com", { email: "Grace@example.com", email_verified: false }],
  ["lovelace@example.com", { email: "lovelace@example.com", email_verified: false }],
  ["grace@example.com", { preferred_username: "grace@example.com" }],
  ["grace@example.com", { upn: "grace@example.com", email: "g.hopper@example.com" }],
  ["grace@example.com", { name: "Grace Hopper" }],
  ["12+grace@users.noreply.github.com", { preferred_username: "grace" }],
])("the author %s cannot approve with the claims %j", async (address, claims) => {
  rolloutBy("Grace Hopper", address);
  lab.deploy(rollout("1.0.0", "lane: emergency\n"));
  await lab.pass(6);
  expect(await approveAs(claims)).toBe(409);
});

test("a person with an unverified address and a token approves once", async () => {
  rolloutBy("Grace Hopper", "grace@example.com");
  lab.deploy(rollout("1.0.0", "lane: emergency\n"));
  await lab.pass(6);
  expect(await approveAs({ email: "lovelace@example.com", email_verified: false })).toBe(200);
  await approve("pos-1", "ada");
  expect(lab.run("pos-1").heldBy[0]).toMatchObject({ given: ["u-1@id.test"] });
});

test("a rollback needs no approval for sites that have proved its version", async () => {
  const deploy = async (version: string) => {
    lab.deploy(rollout(version).replace("soak: 8s", "approve: 1"));
    await lab.pass(10);
  };
  lab.publish(2);
  await deploy("1.0.0");
  await approve("pos-1", "bob", "lab");
  await lab.pass(5);
  await deploy("1.1.0");
  await deploy("1.0.0");
  expect(lab.run("pos-3").run.phase.kind).toBe("completed");
  await deploy("1.1.0");
  await approve("pos-4", "bob", "lab");
  await lab.pass(5);
  await deploy("1.0.0");
  expect(lab.run("pos-5").run.phase.kind).toBe("completed");
  await deploy("1.1.0");
  expect(lab.run("pos-6").heldBy[0]).toMatchObject({ kind: "approval", wave: "lab" });
});

test("where a pipeline commits the rollout file, the author of the version cannot approve", async () => {
  const { source } = lab.repository;
  const versions = source.versions.bind(source);
  const author = { name: "A. Lovelace", email: "lovelace@example.com" };
  const built = { branch: "main", id: "0".repeat(40), version: "", author };
  vi.spyOn(source, "versions").mockImplementation(async (head) => (head.startsWith("main") ? [built] : versions(head)));
  rolloutBy("CI", "ci@example.com");
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "approve: 1"));
  await lab.pass(10);
  await expect(approve("pos-1", "ada", "lab")).rejects.toThrow("ada wrote the commit that 1.0.0 was built from");
  await approve("pos-1", "bob", "lab");
  await lab.pass(5);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
});
