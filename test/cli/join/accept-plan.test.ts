import { expect, test } from "vitest";
import { type AcceptOptions, exitCodeOf, planAccept } from "../../../cli/join/accept-plan.ts";
import { candidateByWords, candidatesOfBatch } from "../../../cli/join/candidates.ts";
import type { ListedRequest } from "../../../cli/join/check-requests.ts";
import type { JoinBatch } from "../../../cli/join/join-files.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";
import { generateAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { joinRequestFor } from "../../../shared/crypto/join-secret.ts";
import { joinWords } from "../../../shared/crypto/join-words.ts";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey, type PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";

const ROOT = "ab".repeat(32);
const roots = [{ digest: ROOT, document: { fleet: "shops" } }] as unknown as TrustedRoot[];
const SECRET = "s".repeat(43);

const file = { kind: "Join/v1", fleet: "shops", batch: "stores-7", secret: SECRET } as JoinBatch["files"][number];
const site = (id: string, groups: string[] = []) => ({
  site: id,
  serial: `PF-${id}`,
  bundles: ["pos"],
  groups,
  labels: {},
});
const shared: JoinBatch = {
  name: "stores-7",
  sites: [site("s-1"), site("s-2"), site("s-3", ["north"])],
  files: [file],
  notes: [],
  path: "joins/stores-7.yaml",
};

let seed = 0;
/** By the line of the public one. */
const privateKeys = new Map<string, PrivateKey>();
function statement(id: string, changes: Partial<JoinStatement> = {}): JoinStatement {
  seed += 1;
  const key = ed25519FromSeed(Buffer.alloc(32, seed));
  privateKeys.set(formatPublicKey(key.public), key);
  return {
    fleet: "shops",
    batch: "stores-7",
    root: ROOT,
    reportKey: formatPublicKey(key.public),
    box: generateAgeIdentity().recipient,
    agent: "0.2.0",
    hostname: `till-${id}`,
    serial: `PF-${id}`,
    ...changes,
  };
}

const asked = (said: JoinStatement, secret = SECRET, batch: string | null = "stores-7"): ListedRequest => {
  const key = privateKeys.get(said.reportKey) as PrivateKey;
  return { batch, request: joinRequestFor(said, key, secret), firstSeen: "2026-12-23T12:00:00Z" };
};
const recordWith = (reportKey: string) => ({ reportKeys: [reportKey] }) as SiteRecord;

function plan(requests: readonly ListedRequest[], options: Partial<AcceptOptions> = {}, batch = shared) {
  const all = { records: new Map(), only: new Set<string>(), withSecrets: false, replace: false, ...options };
  const { accepted, alarms, waiting, missing } = planAccept(candidatesOfBatch(batch, requests, roots), all);
  return {
    accepted: accepted.map(({ row, box }) => [row.site, box.statement.reportKey]),
    alarms: alarms.map(({ message }) => message),
    waiting: waiting.map(({ message }) => message),
    missing,
  };
}

test("a machine of the list becomes its site, with the key that it has sent", () => {
  const first = statement("s-1");
  expect(plan([asked(first)])).toEqual({
    accepted: [["s-1", first.reportKey]],
    alarms: [],
    waiting: [],
    missing: ["s-2", "s-3"],
  });
});

test("a new site whose row lacks a value waits, and holds up no other site", () => {
  const lacks: AcceptOptions["lacks"] = (row) => (row.site === "s-2" ? ["value:pos/PUMPS"] : []);
  const { accepted, waiting } = plan([asked(statement("s-1")), asked(statement("s-2"))], { lacks });
  expect(accepted.map(([id]) => id)).toEqual(["s-1"]);
  expect(waiting).toEqual([
    expect.stringContaining("s-2 would refuse a bundle, because its row has no value:pos/PUMPS"),
  ]);
});

test("a hub that exchanges a key is found out", () => {
  const request = asked(statement("s-1"));
  const forged = { ...asked(statement("s-1")).request, mac: request.request.mac as string };
  const { accepted, alarms } = plan([{ ...request, request: forged }]);
  expect([accepted, alarms]).toEqual([[], [expect.stringContaining("not made with the secret of this batch")]]);
});

test("a hub that puts the keys of one site into the row of another is found out", () => {
  const secrets = { "s-1": "1".repeat(43), "s-2": "2".repeat(43) };
  const files = Object.entries(secrets).map(([id, secret]) => ({ ...file, site: id, secret }));
  const each: JoinBatch = { ...shared, files };
  const honest = statement("s-1", { site: "s-1" });
  const moved = statement("s-2", { site: "s-2" });
  expect(plan([asked(honest, secrets["s-1"])], {}, each).accepted).toEqual([["s-1", honest.reportKey]]);
  // The owner of the file for s-1 asks to be s-2.
  const { accepted, alarms } = plan([asked(moved, secrets["s-1"])], {}, each);
  expect([accepted, alarms]).toEqual([[], [expect.stringContaining("not made with the secret of this batch")]]);
});

test.each([
  ["another fleet", { fleet: "ships" }, "the machine asks for the fleet ships"],
  ["another batch", { batch: "stores-6" }, "the batch stores-6"],
  ["another root", { root: "cd".repeat(32) }, "which is none of yours"],
])("a request for %s is refused", (_, changes, message) => {
  const { accepted, alarms } = plan([asked(statement("s-1", changes))]);
  expect([accepted, alarms]).toEqual([[], [expect.stringContaining(message)]]);
});

test("of two machines for one site neither is accepted, but an accepted one stays", () => {
  const [first, second] = [statement("s-1"), statement("s-1")];
  const requests = [asked(first), asked(second)];
  expect(plan(requests)).toMatchObject({ accepted: [], alarms: [expect.stringContaining("2 machines ask to be s-1")] });
  const records = new Map([["s-1", recordWith(first.reportKey)]]);
  expect(plan(requests, { records })).toMatchObject({
    accepted: [["s-1", first.reportKey]],
    alarms: [],
    waiting: [expect.stringContaining("s-1 has a record with other keys")],
  });
});

test("only `replace` gives a site other keys", () => {
  const next = statement("s-1");
  const records = new Map([["s-1", recordWith(statement("s-1").reportKey)]]);
  expect(plan([asked(next)], { records })).toMatchObject({
    accepted: [],
    waiting: [expect.stringContaining("skerry site replace")],
  });
  expect(plan([asked(next)], { records, replace: true }).accepted).toEqual([["s-1", next.reportKey]]);
});

test("a run that accepts nothing ends with 3, unless it repeats one that ended with 0", () => {
  const code = (requests: readonly ListedRequest[], isRerun: boolean) => {
    const options = { records: new Map(), only: new Set<string>(), withSecrets: false, replace: false };
    return exitCodeOf(planAccept(candidatesOfBatch(shared, requests, roots), options), isRerun);
  };
  expect([code([], false), code([asked(statement("s-1"))], false), code([], true)]).toEqual([3, 0, 0]);
  // This machine waits for --with-secrets.
  expect(code([asked(statement("s-3"))], true)).toBe(3);
  expect(code([asked(statement("s-1")), asked(statement("s-1"))], true)).toBe(1);
});

test("a site gets secrets with a shared join file only if the operator says so", () => {
  const third = statement("s-3");
  expect(plan([asked(third)])).toMatchObject({
    accepted: [],
    waiting: [expect.stringContaining("s-3 would get the secrets of north")],
  });
  expect(plan([asked(third)], { withSecrets: true }).accepted).toEqual([["s-3", third.reportKey]]);
});

test("only the named sites are accepted", () => {
  const requests = [asked(statement("s-1")), asked(statement("s-2"))];
  const { accepted, missing } = plan(requests, { only: new Set(["s-2"]) });
  expect([accepted.map(([id]) => id), missing]).toEqual([["s-2"], []]);
});

test("without a join file, eight words tell the machine from one with exchanged keys", () => {
  const { batch: _, ...own } = statement("s-1", { site: "s-1" });
  const { batch: __, ...other } = statement("s-1", { site: "s-1" });
  const requests = [asked(own, SECRET, null), asked(other, SECRET, null)];
  const words = joinWords({ ...own, site: "s-1" });
  const candidates = candidateByWords(site("s-1"), ` ${words.toUpperCase().replaceAll(" ", ", ")}`, requests, roots);
  expect(candidates.boxes.map(({ statement: { reportKey } }) => reportKey)).toEqual([own.reportKey]);
  expect(() => candidateByWords(site("s-1"), "abandon ability able", requests, roots)).toThrow(
    "none of the 2 machines that ask to be s-1 has these words",
  );
});
