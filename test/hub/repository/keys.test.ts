import { beforeEach, expect, test } from "vitest";
import { RecordProofs } from "../../../hub/repository/record-proof.ts";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import type { RepositoryState } from "../../../hub/repository/repository-state.ts";
import { verifyStoredDocuments } from "../../../hub/repository/verify-stored-documents.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { noJournal } from "../../../shared/ports.ts";
import { keys, rootDocument, signedFiles, signedRoot, signedSite } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { type FleetMemory, fleetMemory } from "./memory.ts";

const ROOT = signedRoot();
const DIGEST = sha256Hex(ROOT.body);
const SITES = "sites-0";

let repository: FleetMemory;
let follower: RepositoryReader;

beforeEach(async () => {
  repository = fleetMemory();
  follower = new RepositoryReader({
    source: repository.source,
    journal: noJournal,
    digest: DIGEST,
    roots: [],
    records: new Map(),
  });
  repository.commit("trust", signedFiles("root/1.json", ROOT), "root 1");
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite({ number: 5 })), "s-1");
  await look();
});

async function look(): Promise<RepositoryState> {
  const followed = await follower.poll();
  if (followed === null) throw new Error("nothing is new");
  return followed;
}

function refusals({ refusals }: RepositoryState): Record<string, string> {
  return Object.fromEntries([...refusals].map(([what, { code }]) => [what, code]));
}

/** The key of the role `site` was stolen and is replaced. */
function dropSiteKey(changes: Partial<RootDocument> = {}): void {
  const roles = { ...rootDocument().roles, site: { keys: ["stranger"], threshold: 1 } };
  repository.add("trust", signedFiles("root/2.json", signedRoot({ number: 2, roles, ...changes })), "root 2");
}

function publishRecord(changes: Partial<SiteRecord>, key = keys.stranger): void {
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite(changes, key)), "s-1");
}

test("a new root without a key rejects the records of this key at once, and the hub keeps them", async () => {
  dropSiteKey();
  const followed = await look();
  expect(followed.records.get("s-1")).toMatchObject({
    record: { number: 5 },
    root: 1,
    rejected: { root: 2, error: { code: "threshold" } },
  });
  expect(refusals(followed)["record of s-1"]).toBe("threshold");
});

test("the same happens to a record that was deleted from the repository", async () => {
  repository.commit(SITES, {}, "gone");
  await look();
  dropSiteKey();
  expect((await look()).records.get("s-1")?.rejected?.error.code).toBe("threshold");
});

test("a rejected record is valid again once it is signed with a higher number", async () => {
  publishRecord({ number: 9_000 }, keys.site);
  await look();
  dropSiteKey();
  await look();
  publishRecord({ number: 6 });
  expect(refusals(await look())).toEqual({ [`${SITES} s-1`]: "record", "record of s-1": "threshold" });
  publishRecord({ number: 9_001 });
  const followed = await look();
  expect(followed.records.get("s-1")).toMatchObject({ record: { number: 9_001 }, root: 2, rejected: null });
  expect(refusals(followed)).toEqual({});
});

test("a record signed by the old and the new key stays valid when a root drops the old key", async () => {
  const both = signedSite({ number: 5 });
  const signatures = new Map([
    ...both.signatures,
    ["stranger", signedSite({ number: 5 }, keys.stranger).signatures.get("site") ?? ""],
  ]);
  repository.commit(SITES, signedFiles("sites/s-1.json", { ...both, signatures }), "signed by both");
  await look();
  dropSiteKey();
  const followed = await look();
  expect(followed.records.get("s-1")).toMatchObject({ record: { number: 5 }, root: 2, rejected: null });
  expect(refusals(followed)).toEqual({});
});

test("a new root with the same key accepts the record again", async () => {
  dropSiteKey({ roles: rootDocument().roles });
  const followed = await look();
  expect(followed.records.get("s-1")).toMatchObject({ root: 2, rejected: null });
  expect(refusals(followed)).toEqual({});
});

test("after a restart the stored records are judged in the same way", async () => {
  dropSiteKey();
  const { roots, records } = await look();
  const [held] = [...records.values()];
  if (held === undefined) throw new Error("the record is held");
  const stored = [{ site: "s-1", root: held.root, document: held.document }];
  const reopened = await verifyStoredDocuments(
    { roots: roots.map(({ document }) => document), records: stored },
    DIGEST,
    {
      recordProofs: new RecordProofs(keys.assign, DIGEST),
      log: quiet,
    },
  );
  expect(reopened.records.get("s-1")).toMatchObject({ root: 1, rejected: { root: 2, error: { code: "threshold" } } });
});

test("a different record with the same number is refused", async () => {
  publishRecord({ number: 5, labels: { ring: "shop" } }, keys.site);
  const followed = await look();
  expect(refusals(followed)).toEqual({ [`${SITES} s-1`]: "equivocation" });
  expect(followed.records.get("s-1")?.record.labels).toEqual({ ring: "lab" });
});

test("a fork of the root chain is refused", async () => {
  dropSiteKey();
  await look();
  const other = signedFiles("root/2.json", signedRoot({ number: 2, createdAt: "2026-11-01T09:00:00Z" }));
  repository.commit("trust", { ...signedFiles("root/1.json", ROOT), ...other }, "another root 2");
  const followed = await look();
  expect(followed.refusals.get("trust")?.message).toMatch(/there is another root 2 /);
  expect(refusals(followed)["trust"]).toBe("root-chain");
  expect(followed.roots.map(({ root }) => root.document.roles.site.keys)).toEqual([["site"], ["stranger"]]);
});
