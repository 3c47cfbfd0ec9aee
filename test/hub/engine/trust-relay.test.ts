import { afterEach, beforeEach, expect, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { keys, line, rootDocument, signedFiles, signedHead, signedRoot, signedSite } from "../../support/fleet.ts";
import { HubLab, siteKey } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = new HubLab();
  for (const id of ["s-1", "s-2"]) lab.addSite(id, { ring: "lab" });
  await lab.start();
});

afterEach(() => lab.end());

function publishRoot(number: number, changes: Parameters<typeof signedRoot>[0] = {}): void {
  lab.repository.add("trust", signedFiles(`root/${number}.json`, signedRoot({ number, ...changes })), `root ${number}`);
}

function publishRecord(id: string, number: number, signer = keys.site): void {
  const record = signedSite(
    { id, labels: { ring: "lab" }, bundles: [], number, reportKeys: [line(siteKey(id))] },
    signer,
  );
  lab.repository.add(recordBranch(sha256Hex(Buffer.from(id))), signedFiles(`sites/${id}.json`, record), "a record");
}

const relayedTo = (id: string) =>
  lab
    .site(id)
    .relayed.splice(0)
    .map(({ roots, record, head }) => {
      const numberOf = ({ body }: { body: string }) => (JSON.parse(body) as { number: number }).number;
      const own = record === undefined ? null : (JSON.parse(record.body) as { id: string; number: number });
      return [
        roots.map(numberOf),
        own === null ? null : `${own.id} ${own.number}`,
        head === undefined ? null : numberOf(head),
      ];
    });

test("a site gets a new root and its new record at once, and again when it connects without them", async () => {
  for (const site of lab.sites.values()) await site.hello();
  await lab.settle();
  expect(relayedTo("s-1")).toEqual([]);
  publishRoot(2);
  publishRoot(3);
  publishRecord("s-1", 2);
  // No site reports in between.
  for (let second = 0; second < 7; second += 1) {
    lab.clock.advance(1_000);
    await lab.settle();
  }
  expect(relayedTo("s-1").at(-1)).toEqual([[2, 3], "s-1 2", null]);
  expect(relayedTo("s-2").at(-1)).toEqual([[2, 3], "s-2 1", null]);
  await lab.pass(20);
  expect([relayedTo("s-1"), relayedTo("s-2")]).toEqual([[], []]);
  lab.site("s-1").holds = { root: 2, record: 1 };
  await lab.site("s-1").hello();
  await lab.settle();
  expect(relayedTo("s-1")).toEqual([[[3], "s-1 2", null]]);
  lab.site("s-1").holds = { root: 3, record: 2 };
  await lab.site("s-1").hello();
  await lab.settle();
  expect(relayedTo("s-1")).toEqual([]);
  expect([...lab.retained.keys()].filter((topic) => topic.endsWith("/down/trust"))).toEqual([]);
});

test("a restarted hub sends missing documents to a site before it has read the repository", async () => {
  publishRoot(2);
  await lab.pass(7);
  await lab.kill();
  lab.repository.faults.cut = true;
  await lab.start();
  relayedTo("s-1");
  await lab.site("s-1").hello();
  await lab.settle();
  expect(relayedTo("s-1")).toEqual([[[2], "s-1 1", null]]);
});

test("a record that the newest root rejects is not relayed", async () => {
  const roles = { ...rootDocument().roles, site: { keys: ["stranger"], threshold: 1 } };
  publishRoot(2, { roles });
  await lab.pass(7);
  expect(relayedTo("s-1").at(-1)).toEqual([[2], null, null]);
  publishRecord("s-1", 2, keys.stranger);
  await lab.pass(7);
  expect(relayedTo("s-1")).toEqual([[[2], "s-1 2", null]]);
});

test("the newest head is sent to sites with an older one, and an older head is refused", async () => {
  const roles = { ...rootDocument().roles, head: { keys: ["head"], threshold: 1 } };
  publishRoot(2, { roles, head: { freshFor: "3d" } });
  lab.repository.add("trust", signedFiles("head.json", signedHead({ number: 5 })), "head 5");
  await lab.pass(7);
  expect(relayedTo("s-1").at(-1)).toEqual([[2], "s-1 1", 5]);
  lab.repository.add("trust", signedFiles("head.json", signedHead({ number: 4 })), "head 4");
  await lab.pass(7);
  expect(await lab.notices("rollback")).toEqual([expect.stringMatching(/head 4 is older than the accepted head 5/)]);
  expect(relayedTo("s-1")).toEqual([]);
});

test("a new version is told once, to the sites that may run it", async () => {
  publishRecord("s-2", 2);
  await lab.pass(6);
  const told = async () => {
    await lab.pass(6);
    return ["s-1", "s-2"].map((id) => lab.site(id).news);
  };
  lab.publish(1);
  expect(await told()).toEqual([1, 0]);
  publishRoot(2);
  expect(await told()).toEqual([1, 0]);
  lab.publish(2);
  expect(await told()).toEqual([2, 0]);
});
