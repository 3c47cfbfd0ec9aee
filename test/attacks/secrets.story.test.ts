import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { ageEncrypt } from "../../shared/crypto/age-file.ts";
import { formatAgeIdentity } from "../../shared/crypto/age-key.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../shared/yaml/yaml-documents.ts";
import { configMap, signedBundle, signedSite } from "../support/fleet.ts";
import { box } from "../support/secrets.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, attackedSite, untilCommitted, untilRefused } from "./site.ts";

/** Values of a Secret that `sops` encrypted must be in the cluster and nowhere else. */

const golden = (name: string) => readFileSync(new URL(`../golden/sops/${name}`, import.meta.url), "utf8");
const SEALED = readYamlAsKubectl(golden("one-group.sops.yaml"), "db").documents[0]?.value as KubeObject;
const PLAIN = JSON.parse(golden("one-group.json")) as KubeObject &
  Record<"data" | "stringData", Record<string, string>>;
const b64 = (text: string) => Buffer.from(text).toString("base64");
const DATA = {
  ...PLAIN.data,
  ...Object.fromEntries(Object.entries(PLAIN.stringData).map(([key, text]) => [key, b64(text)])),
};

/** All forms that would reveal a value. A plain hash is one of them: it can be guessed. */
const GROUP_KEY = /AGE-SECRET-KEY-\S+/.exec(golden("north.key"))?.[0] ?? "no key";
const FORMS = [GROUP_KEY, ...Object.values(PLAIN.stringData), ...Object.values(DATA), "hunter2"]
  .flatMap((text) => {
    const hashes = [sha256Hex(Buffer.from(text)), sha256Hex(Buffer.from(stringifySorted(text)))];
    return text === "" ? [] : [text, JSON.stringify(text).slice(1, -1), ...hashes];
  })
  .concat(sha256Hex(Buffer.from(stringifySorted(DATA))), sha256Hex(Buffer.from(stringifySorted({ data: DATA }))));

const GROUPS = { north: ageEncrypt(Buffer.from(golden("north.key")), box.recipient) };
const recordWithGroups = (number: number, groups: Record<string, string> = GROUPS) =>
  signedSite({ number, box: box.recipient, groups });

function version(
  seq: number,
  changes: Parameters<typeof signedBundle>[0] = {},
  sealed = SEALED,
  more: KubeObject[] = [],
) {
  const greeting = configMap("till", { greeting: `v${seq}` });
  return signedBundle({ seq, secrets: ["1-db.json"], health: { holdFor: "0", deadline: "30s" }, ...changes }, [
    greeting,
    sealed,
    ...more,
  ]);
}

const SECRET = "/api/v1/namespaces/shop/secrets/db";
const BACKUP = "/api/v1/namespaces/skerry-system/secrets/skerry-site";
const dataOf = async (site: AttackedSite, path = SECRET) =>
  ((await site.kube("GET", path)).body["data"] ?? {}) as Record<string, string>;

/** All output of a site outside of its cluster: log, messages and files. */
function outputOf(site: AttackedSite): Map<string, string> {
  const files = readdirSync(site.dataDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const { reports, batches, events, answers } = site.hub;
  return new Map([
    ["the log", site.logged.join("\n")],
    ["messages to the hub", JSON.stringify({ reports, batches, events, answers })],
    ...files.map((entry): [string, string] => {
      const path = join(entry.parentPath, entry.name);
      return [path, readFileSync(path).toString("latin1")];
    }),
  ]);
}

/** The places where a secret value is readable. */
function leaksOf(site: AttackedSite): string[] {
  const forms = FORMS.map((form) => Buffer.from(form).toString("latin1"));
  return [...outputOf(site)].flatMap(([place, text]) => (forms.some((form) => text.includes(form)) ? [place] : []));
}

it("leaks no value when the Secret is applied, healed, fails, is refused, and after a restart", async () => {
  const site = await attackedSite();
  site.owner.record(recordWithGroups(2));
  const first = version(1);
  site.owner.publish(first);
  await site.assign(first, { record: 2 });
  await untilCommitted(site, first);
  expect(await dataOf(site)).toEqual(DATA);

  await site.kube("PATCH", SECRET, { data: { password: b64("mine") } });
  await waitFor(async () => expect(await dataOf(site)).toEqual(DATA));
  await waitFor(() => expect(site.events("drift")).not.toEqual([]));

  // The API server refuses the object: a Secret has no such field.
  const patch = { ...configMap("db"), kind: "Secret", bogus: "field" } as KubeObject & {
    data?: unknown;
  };
  delete patch.data;
  const failing = version(2, { overlays: [{ sites: {}, patch: "2-db.json", type: "strategic" }] }, SEALED, [patch]);
  site.owner.publish(failing);
  await site.assign(failing, { record: 2 });
  await waitFor(() => expect(site.events("reverted")).not.toEqual([]));

  const changed = structuredClone(SEALED);
  (changed["data"] as Record<string, string>)["password"] =
    (changed["stringData"] as Record<string, string>)["url"] ?? "";
  site.owner.publish(version(3, {}, changed));
  await untilRefused(site, "signature");

  site.owner.publish(version(4, { checks: [{ cel: "int(object.data.password) > 0", message: "a number" }] }));
  await untilRefused(site, "policy");

  site.owner.record(recordWithGroups(3, {}));
  site.owner.publish(version(5));
  await untilRefused(site, "record");
  expect(await dataOf(site)).toEqual(DATA);

  const drifts = site.events("drift").length;
  await site.stop();
  await site.start();
  const reports = site.hub.reports.length;
  await waitFor(() => expect(site.hub.reports.length).toBeGreaterThan(reports));
  expect([await dataOf(site), site.events("drift").length]).toEqual([DATA, drifts]);
  await site.stop();

  expect(leaksOf(site)).toEqual([]);
  // The search covers the right files: it finds the encrypted value in the database.
  const sealed = String((SEALED["data"] as Record<string, string>)["password"]);
  expect([...outputOf(site)].filter(([, text]) => text.includes(sealed)).map(([place]) => place)).toContain(
    join(site.dataDir, "agent.db"),
  );
});

it("a diff has hashes of encrypted values, and nothing of values that somebody edited in the cluster", async () => {
  const site = await attackedSite();
  site.owner.record(recordWithGroups(2));
  const first = version(1, { drift: { mode: "report" } });
  site.owner.publish(first);
  const diffOfSecret = async (bundle: ReturnType<typeof version>, id: string) => {
    await site.assign(bundle, { record: 2, mode: "prepare" });
    const digest = bundle.digest.slice(0, 32);
    await waitFor(() => expect(site.hub.reports.at(-1)?.prepared?.[0]?.digest).toBe(digest));
    const prepared = site.hub.reports.at(-1)?.prepared?.[0];
    expect(prepared).not.toHaveProperty("code");
    await site.hub.send("down/ask", { id, what: "diff", diff: prepared?.diff, deadline: "2099-01-01T00:00:00Z" });
    await waitFor(() => expect(site.hub.answers.map((answer) => answer.id)).toContain(id));
    const answer = site.hub.answers.find((candidate) => candidate.id === id);
    return answer?.diff?.objects.find(({ object }) => object === "v1 Secret shop/db");
  };
  const creation = await diffOfSecret(first, "q-1");
  expect(creation).toMatchObject({ action: "create" });
  const sealed = expect.stringMatching(/^sealed:[0-9a-f]{16}$/);
  expect(creation?.fields).toContainEqual({ path: "/data/password", to: sealed });
  await site.assign(first, { record: 2 });
  await untilCommitted(site, first);
  await site.stop();
  expect((await site.kube("PATCH", SECRET, { data: { password: b64("planted by hand") } })).status).toBe(200);
  await site.start();
  const second = version(2);
  site.owner.publish(second);
  const change = await diffOfSecret(second, "q-2");
  expect(change?.fields).toEqual([{ path: "/data/password", from: "hidden", to: sealed }]);
  await site.stop();
  expect(leaksOf(site)).toEqual([]);
  expect(JSON.stringify([...outputOf(site)])).not.toMatch(/planted by hand|cGxhbnRlZCBieSBoYW5k/);
});

it("refuses a record with wrong group keys, and takes the version under a right one, also after its data folder was lost", async () => {
  const site = await attackedSite();
  site.owner.record(recordWithGroups(2, { stores: ageEncrypt(Buffer.from(golden("stores.key")), box.recipient) }));
  site.owner.publish(version(1));
  await site.assign(version(1), { record: 2 });
  await untilRefused(site, "record");
  const otherBox = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";
  site.owner.record(recordWithGroups(3, { north: ageEncrypt(Buffer.from(golden("north.key")), otherBox) }));
  await untilRefused(site, "key");
  site.owner.record(recordWithGroups(4));
  await site.assign(version(1), { record: 4 });
  await untilCommitted(site, version(1));
  expect(await dataOf(site)).toEqual(DATA);

  await waitFor(async () => expect((await dataOf(site, BACKUP))["box.key"]).toBe(b64(formatAgeIdentity(box))));
  await site.wipeDisk();
  site.hub.reports.length = 0;
  await site.start();
  await untilCommitted(site, version(1));
  expect(await dataOf(site)).toEqual(DATA);
});
