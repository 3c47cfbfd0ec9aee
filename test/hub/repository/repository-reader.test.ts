import { beforeEach, expect, test } from "vitest";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import type { RepositoryState } from "../../../hub/repository/repository-state.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import { noJournal, type SignedDocument } from "../../../shared/ports.ts";
import type { Files } from "../../lab/git/repository.ts";
import {
  configMap,
  filesOfBundle,
  keys,
  signedBundle,
  signedFiles,
  signedRoot,
  signedSite,
} from "../../support/fleet.ts";
import { type FleetMemory, fleetMemory } from "./memory.ts";

const ROOT = signedRoot();
const SITES = "sites-0";

let repository: FleetMemory;
let follower: RepositoryReader;

beforeEach(() => {
  repository = fleetMemory();
  follower = followerOf(ROOT);
  repository.commit("trust", signedFiles("root/1.json", ROOT), "root 1");
});

function followerOf(root: SignedDocument, held?: RepositoryState): RepositoryReader {
  return new RepositoryReader({
    source: repository.source,
    journal: noJournal,
    digest: sha256Hex(root.body),
    roots: held?.roots ?? [],
    records: held?.records ?? new Map(),
  });
}

function bundleFiles(changes: Partial<BundleManifest>, signers?: Record<string, PrivateKey>): Files {
  return filesOfBundle(signedBundle(changes, undefined, signers));
}

function rootTwo(changes: Partial<RootDocument> = {}): Files {
  return signedFiles("root/2.json", signedRoot({ number: 2, ...changes }, { root: keys.root }));
}

async function look(): Promise<RepositoryState> {
  const followed = await follower.poll();
  if (followed === null) throw new Error("nothing is new");
  return followed;
}

function refusals({ refusals }: RepositoryState): Record<string, string> {
  return Object.fromEntries([...refusals].map(([what, { code }]) => [what, code]));
}

const rollout = (version: string) => ({
  "rollouts/pos.yaml": `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\n`,
});

test("a poll without changes returns nothing", async () => {
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite()), "s-1");
  repository.commit("bundles/pos", bundleFiles({ seq: 1 }), "1.0.0");
  const { records, bundles, refusals } = await look();
  expect([...records.keys()]).toEqual(["s-1"]);
  expect([...(bundles.get("pos")?.keys() ?? [])]).toEqual(["1.0.0"]);
  expect(refusals.size).toBe(0);
  expect(await follower.poll()).toBeNull();
});

test("nothing is accepted before the pinned root is there", async () => {
  const other = signedRoot({ createdAt: "2026-11-01T09:00:00Z" });
  follower = followerOf(other);
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite()), "s-1");
  const nothing = await look();
  expect(refusals(nothing)).toEqual({ trust: "root-chain" });
  expect(nothing.records.size).toBe(0);
  repository.commit("trust", signedFiles("root/1.json", other), "the right one");
  expect((await look()).records.size).toBe(1);
});

test("a root that does not continue the chain is refused, and a valid successor is accepted", async () => {
  await look();
  const forged = signedFiles("root/2.json", signedRoot({ number: 2 }, { stranger: keys.stranger }));
  repository.commit("trust", { ...signedFiles("root/1.json", ROOT), ...forged }, "forged");
  const refused = await look();
  expect(refusals(refused)).toEqual({ trust: "threshold" });
  expect(refused.roots).toHaveLength(1);
  expect(await follower.poll()).toBeNull();
  repository.commit("trust", { ...signedFiles("root/1.json", ROOT), ...rootTwo() }, "root 2");
  const taken = await look();
  expect(taken.roots.map(({ root }) => root.document.number)).toEqual([1, 2]);
  expect(refusals(taken)).toEqual({});
});

test("a newer root verifies everything again: bundles of a removed key are refused", async () => {
  repository.commit("bundles/pos", bundleFiles({ seq: 1 }), "1.0.0");
  await look();
  const bundles = [{ pattern: "pos*", keys: ["stranger"], threshold: 1, epoch: 1, namespaces: [], kinds: [] }];
  repository.add("trust", rootTwo({ bundles }), "root 2");
  const followed = await look();
  expect(followed.bundles.get("pos")?.get("1.0.0")).toMatchObject({ kind: "refused", error: { code: "threshold" } });
});

test("a record is replaced only by a newer one, and kept when its file is deleted", async () => {
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite({ number: 2, labels: { ring: "lab" } })), "2");
  await look();
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite({ number: 1, labels: { ring: "old" } })), "1");
  const older = await look();
  expect(refusals(older)).toEqual({ [`${SITES} s-1`]: "record" });
  expect(older.records.get("s-1")?.record.labels).toEqual({ ring: "lab" });
  repository.commit(SITES, {}, "gone");
  const gone = await look();
  expect(refusals(gone)).toEqual({});
  expect(gone.records.get("s-1")?.record.number).toBe(2);
});

test("after a start, only records that changed are verified and stored again", async () => {
  const [one, two] = [signedSite(), signedSite({ id: "s-2" })];
  repository.commit(SITES, { ...signedFiles("sites/s-1.json", one), ...signedFiles("sites/s-2.json", two) }, "two");
  const stored = await look();
  follower = followerOf(ROOT, stored);
  const next = signedSite({ id: "s-2", number: 2 });
  repository.add(SITES, signedFiles("sites/s-2.json", next), "next");
  const started = await look();
  expect(started.records.get("s-1")).toBe(stored.records.get("s-1"));
  expect(started.records.get("s-2")?.record.number).toBe(2);
});

test("a record without a valid signature is refused, and the others in its branch are accepted", async () => {
  const forged = signedFiles("sites/s-2.json", signedSite({ id: "s-2" }, keys.stranger));
  repository.commit(SITES, { ...signedFiles("sites/s-1.json", signedSite()), ...forged }, "two");
  const followed = await look();
  expect([...followed.records.keys()]).toEqual(["s-1"]);
  expect(refusals(followed)).toEqual({ [`${SITES} s-2`]: "threshold" });
});

test("a bundle without a delegation is refused", async () => {
  repository.commit("bundles/evil", bundleFiles({ name: "evil" }), "1.0.0");
  expect(refusals(await look())).toEqual({ "bundles/evil": "undelegated" });
  expect(await follower.poll()).toBeNull();
});

test("a forged version is refused, and does not replace the version that it names", async () => {
  repository.commit("bundles/pos", bundleFiles({ seq: 1 }), "1.0.0");
  repository.commit(
    "bundles/pos",
    bundleFiles({ seq: 1, drift: { mode: "correct" } }, { pos: keys.stranger }),
    "1.0.0",
  );
  const followed = await look();
  expect(Object.values(refusals(followed))).toEqual(["threshold"]);
  expect(followed.bundles.get("pos")?.get("1.0.0")).toMatchObject({ kind: "accepted" });
});

test.each([
  { name: "version", changes: { version: "1.0.0", seq: 2 } },
  { name: "pair", changes: { version: "1.0.1", seq: 1 } },
])("of two bundles with the same $name, the newer one is refused", async ({ changes }) => {
  repository.commit("bundles/pos", bundleFiles({ seq: 1 }), "1.0.0");
  repository.commit("bundles/pos", bundleFiles(changes), changes.version);
  const followed = await look();
  expect(Object.values(refusals(followed))).toEqual(["equivocation"]);
  expect(followed.bundles.get("pos")?.get("1.0.0")).toMatchObject({ kind: "accepted", pair: [1, 1] });
});

test("files are verified only for versions that a rollout names", async () => {
  repository.commit("bundles/pos", bundleFiles({ seq: 1 }), "1.0.0");
  repository.commit("bundles/pos", bundleFiles({ seq: 2 }), "1.1.0");
  repository.commit("main", rollout("1.1.0"), "deploy");
  const versions = (await look()).bundles.get("pos");
  expect(versions?.get("1.0.0")).toMatchObject({ filesChecked: false });
  expect(versions?.get("1.1.0")).toMatchObject({ filesChecked: true });
});

test("the hub notes what a named version offers to other bundles, and what its Pods need", async () => {
  const spec = { template: { spec: { containers: [{ envFrom: [{ secretRef: { name: "login" } }] }] } } };
  const till = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "till", namespace: "shop" }, spec };
  repository.commit(
    "bundles/pos",
    filesOfBundle(signedBundle({ seq: 1 }, [till, configMap("prices", { tax: "7" })])),
    "1.0.0",
  );
  repository.commit("main", rollout("1.0.0"), "deploy");
  expect((await look()).bundles.get("pos")?.get("1.0.0")).toMatchObject({
    offers: ["ConfigMap shop/prices", "the key tax of ConfigMap shop/prices"],
    needs: ["Secret shop/login"],
  });
});

test.each([
  { name: "a missing file", code: "not-found", spoil: () => ({ "files/0-till.json": undefined }) },
  {
    name: "a file with one byte more",
    code: "digest",
    spoil: (bytes: string) => ({ "files/0-till.json": `${bytes} ` }),
  },
  {
    name: "a file with one byte less",
    code: "digest",
    spoil: (bytes: string) => ({ "files/0-till.json": bytes.slice(1) }),
  },
])("a version with $name is refused as $code", async ({ code, spoil }) => {
  const good = bundleFiles({ seq: 1 });
  const spoilt = Object.entries({ ...good, ...spoil(String(good["files/0-till.json"])) });
  const content = Object.fromEntries(spoilt.flatMap(([path, bytes]) => (bytes === undefined ? [] : [[path, bytes]])));
  repository.commit("bundles/pos", content, "1.0.0");
  repository.commit("main", rollout("1.0.0"), "deploy");
  const followed = await look();
  expect(followed.bundles.get("pos")?.get("1.0.0")).toMatchObject({ kind: "refused", error: { code } });
  expect(Object.values(refusals(followed))).toEqual([code]);
  expect(await follower.poll()).toBeNull();
});

test("a poll that fails half-way keeps what it has read", async () => {
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite()), "s-1");
  repository.commit("main", rollout("1.0.0"), "deploy");
  const { source } = repository;
  let calls = 0;
  const flaky = {
    ...source,
    files: async (head: string, folder: string) => {
      calls += 1;
      if (calls === 2) repository.faults.cut = true;
      return source.files(head, folder);
    },
  };
  follower = new RepositoryReader({
    source: flaky,
    journal: noJournal,
    digest: sha256Hex(ROOT.body),
    roots: [],
    records: new Map(),
  });
  await expect(follower.poll()).rejects.toMatchObject({ code: "unreachable" });
  repository.faults.cut = false;
  const followed = await look();
  expect([...followed.records.keys()]).toEqual(["s-1"]);
  expect([...(followed.rollouts?.keys() ?? [])]).toEqual(["pos"]);
});

test("while site records cannot be read, rollout files are not processed", async () => {
  repository.commit(SITES, signedFiles("sites/s-1.json", signedSite()), "s-1");
  repository.commit("main", rollout("1.0.0"), "deploy");
  const { source } = repository;
  let damaged = true;
  const lying = {
    ...source,
    files: async (head: string, folder: string) => {
      if (folder === "sites" && damaged) repository.faults.damaged = true;
      try {
        return await source.files(head, folder);
      } finally {
        repository.faults.damaged = false;
      }
    },
  };
  follower = new RepositoryReader({
    source: lying,
    journal: noJournal,
    digest: sha256Hex(ROOT.body),
    roots: [],
    records: new Map(),
  });
  const held = await look();
  expect(refusals(held)).toEqual({ [SITES]: "malformed" });
  expect(held.rollouts).toBeNull();
  expect(await follower.poll()).toBeNull();
  damaged = false;
  expect((await look()).rollouts?.size).toBe(1);
});

test("rollout files with the ending .yml or an invalid name are refused, and other files are ignored", async () => {
  const { "rollouts/pos.yaml": text } = rollout("1.0.0");
  const others = { "rollouts/README.md": "", "rollouts/x/pos.yaml": text, "rollouts/pos.move.json": "{}" };
  repository.commit("main", { "rollouts/shop.yml": text, "rollouts/Pos.yaml": text, ...others }, "odd");
  const { rollouts } = await look();
  const seen = [...(rollouts ?? [])].map(([name, file]) => `${name} ${file.kind === "refused" ? file.error.code : ""}`);
  expect(seen.toSorted()).toEqual(["Pos schema", "shop.yml schema"]);
});

test("a commit on two bundle branches is verified for each of them", async () => {
  repository.commit("bundles/pos", bundleFiles({}), "1.0.0");
  repository.commit("bundles/pos-two", { "README.md": "x" }, "1.0.0");
  const { versions } = repository.source;
  const heads = await repository.source.heads();
  Object.assign(repository.source, { versions: async () => versions(heads.get("bundles/pos") ?? "") });
  const { bundles } = await look();
  expect(bundles.get("pos")?.get("1.0.0")?.kind).toBe("accepted");
  expect([...(bundles.get("pos-two")?.values() ?? [])].map(({ kind }) => kind)).toEqual(["refused"]);
});
