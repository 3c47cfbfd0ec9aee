import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { RepositoryMirror } from "../../../hub/features/mirror/repository-mirror.ts";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import type { Person } from "../../../hub/store/store.ts";
import { runChanges } from "../../../shared/contract/api/rollout.ts";
import { siteDetails } from "../../../shared/contract/api/site.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { noJournal } from "../../../shared/ports.ts";
import { configMap, filesOfBundle, signedBundle, signedFiles, signedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fleetMemory } from "../repository/memory.ts";
import { targetOf } from "../rollout/samples.ts";
import { runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const ROOT = signedRoot();
const image = (tag: string) => ({ ref: `registry.example.com/till:${tag}`, digest: `sha256:${tag.repeat(64)}` });
const secret = (pin: string) => ({ ...configMap("login", { pin }), kind: "Secret" });
const VERSIONS = [
  signedBundle({ seq: 1, images: [image("1")] }, [configMap("till"), configMap("old"), secret("b2xk"), configMap("a")]),
  signedBundle({ seq: 2, images: [image("2")] }, [configMap("till", { greeting: "broken" })]),
  signedBundle({ seq: 3, images: [image("3")], logs: { sites: { ring: "lab" } } }, [
    configMap("till", { greeting: "welcome" }),
    secret("bmV3"),
    configMap("a"),
  ]),
];
const shortDigest = (index: number) => VERSIONS[index]?.digest.slice(0, 32) ?? "";

/** 1.0.0 has completed, 1.1.0 has failed, and 1.2.0 is on its way. */
async function serve() {
  const mirror = mkdtempSync(join(tmpdir(), "skerry-mirror-"));
  onTestFinished(() => rmSync(mirror, { recursive: true, force: true }));
  const { source, commit } = fleetMemory();
  commit("trust", signedFiles("root/1.json", ROOT), "root 1");
  for (const [index, version] of VERSIONS.entries()) commit("bundles/pos", filesOfBundle(version), `1.${index}.0`);
  const stored = { roots: [], records: new Map() };
  const state = await new RepositoryReader({
    source,
    journal: noJournal,
    digest: sha256Hex(ROOT.body),
    ...stored,
  }).poll();
  const writer = new RepositoryMirror({ folder: mirror, source, log: quiet });
  await writer.update(state);
  await writer.stop();
  const results: Partial<Run>[] = [{ stage: { kind: "completed", at: 1 } }, { milestones: { failed: 2 } }];
  const runs = VERSIONS.map(({ digest }, index) => {
    const target = { ...targetOf(index), digest, pair: [1, index + 1] as [number, number] };
    return seen(runOf({ "s-1": [0, "pending"] }, { id: `pos-${index + 1}`, target, ...results[index] }));
  });
  const item = { digest: shortDigest(0), failed: { digest: shortDigest(2), code: "unhealthy" } } as const;
  const members = [siteOf("s-1", item, { labels: { ring: "lab" } }), siteOf("s-2", item)];
  const hub = new ScriptedHub(snapshotOf({ runs, members, bundles: state?.bundles ?? new Map() }));
  return { hub, mirror, ...(await serveApi(hub, { mirror })) };
}

const pathOf = (run: number) => `/api/v1/rollouts/pos/runs/pos-${run}/changes`;

test("a version is compared with the last one that completed, without the values of a Secret", async () => {
  const changes = await (await serve()).read(runChanges, pathOf(3));
  expect(changes).toMatchObject({
    from: "1.0.0",
    images: { added: [expect.stringContaining("till:3@")], removed: [expect.stringContaining("till:1@")] },
    content: { unchanged: 1 },
  });
  expect(changes.content?.objects.filter(({ object }) => object !== "bundle.json")).toEqual([
    { object: "v1 ConfigMap shop/old", action: "delete", fields: [] },
    {
      object: "v1 ConfigMap shop/till",
      action: "change",
      fields: [{ path: "/data/greeting", from: '"hello"', to: '"welcome"' }],
    },
    { object: "v1 Secret shop/login", action: "change", fields: [{ path: "/data/pin" }], words: expect.any(String) },
  ]);
  expect(JSON.stringify(changes)).not.toMatch(/b2xk|bmV3/);
});

test("a first version creates all its objects; without the mirror's copy, only images are known", async () => {
  const { read, mirror } = await serve();
  const first = await read(runChanges, pathOf(1));
  expect([first.from, first.content?.objects.map(({ action }) => action)]).toEqual([null, Array(4).fill("create")]);
  rmSync(join(mirror, "bundles"), { recursive: true });
  expect(await read(runChanges, pathOf(1))).toEqual({ ...first, content: null, missing: expect.any(String) });
});

test.each<[Pick<Person, "bundles" | "sites">, number, boolean]>([
  [{ bundles: ["pos"] }, 200, true],
  [{ sites: { ring: "lab" } }, 200, false],
  [{ bundles: ["signs"] }, 404, false],
])("a role for %o gets %d, and sees the objects: %s", async (limits, status, seesObjects) => {
  const { hub, url } = await serve();
  const hash = sha256Hex("tom");
  hub.people.set(hash, { name: "tom", hash, roles: ["viewer"], ...limits, emails: [], createdAt: 0 });
  const response = await fetch(`${url}${pathOf(3)}`, { headers: { authorization: "Bearer tom" } });
  expect([response.status, (await response.text()).includes("welcome")]).toEqual([status, seesObjects]);
});

test("a site names its versions that allow no logs there", async () => {
  const { read } = await serve();
  const withoutLogs = async (site: string) =>
    (await read(siteDetails, `/api/v1/sites/${site}`)).bundles[0]?.withoutLogs;
  expect([await withoutLogs("s-1"), await withoutLogs("s-2")]).toEqual([
    [shortDigest(0)],
    [shortDigest(0), shortDigest(2)],
  ]);
});

test("any two versions can be compared, with new objects in full and without Secrets", async () => {
  const { read } = await serve();
  const changes = await read(runChanges, "/api/v1/bundles/pos/changes?from=1.2.0&to=1.0.0");
  expect(changes.content?.objects.find(({ object }) => object === "v1 ConfigMap shop/old")).toMatchObject({
    action: "create",
    text: expect.stringContaining("name: old"),
  });
  expect(JSON.stringify([changes, await read(runChanges, pathOf(1))])).not.toMatch(/b2xk|bmV3/);
});
