import { beforeEach, describe, expect, it } from "vitest";
import { loadTrust } from "../../../agent/sources/trust.ts";
import { HEAD_NAMESPACE } from "../../../shared/contract/documents/fleet-head.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { configMap, keys, NOW, rootDocument, sign, signedBundle, signedRoot, signedSite } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { pullingSite } from "./site.ts";

/** What an attacker who controls a source can cost a site. */

const HOUR = 3_600_000;
let site: ReturnType<typeof pullingSite>;
beforeEach(() => {
  site = pullingSite();
});
const v = (seq: number) => signedBundle({ seq }, [configMap("till", { greeting: `v${seq}` })]);
const forged = (seq: number) => signedBundle({ seq }, undefined, { pos: keys.stranger });
const rotated = (number: number) => signedRoot({ number, createdAt: formatTimestamp(NOW + number * 1_000) });

describe("a source that invents versions", () => {
  it("is set aside after a limited number of them", async () => {
    for (let seq = 1; seq <= 200; seq += 1) site.publish(forged(seq));
    const { badContent } = await site.pull();
    expect([badContent?.code, site.asked("manifest")]).toEqual(["too-large", 65]);
  });

  it("fills neither the refusals nor the outbox", async () => {
    for (let round = 0; round < 12; round += 1) {
      for (let each = 0; each < 60; each += 1) site.commit("bundles/pos", { "README.md": "x" }, "1.0.0", each === 0);
      await site.pull();
    }
    expect([site.cache.refusals().length, site.cache.nextEventBatch(5_000).length]).toEqual([256, 256]);
    site.clock.now += HOUR;
    site.publish(forged(1));
    await site.pull();
    expect(site.cache.refusals().length).toBe(256);
    expect(site.cache.refusals().map(({ code }) => code)).toContain("threshold");
  });

  it("cannot hide the needed bundles among invented ones", async () => {
    site.publishRecord(signedSite({ number: 2, bundles: ["*"] }));
    for (let each = 0; each < 400; each += 1) site.commit(`bundles/a-${each}`, { "README.md": "x" }, "1.0.0");
    site.publish(v(1));
    const { badContent: lie } = await site.pull({ pos: [v(1).digest] });
    expect([lie?.code, site.complete()]).toEqual(["too-large", ["1.0.0"]]);
    expect(site.cache.processedRefs("memory").size).toBeLessThan(300);
  });
});

describe("a source that sent wrong content for a while", () => {
  it("delays a version without signatures for an hour at most", async () => {
    const { body, signatures } = v(1).document;
    site.publish(v(1));
    const { manifest } = site.source;
    site.source.manifest = async () => ({ body, signatures: new Map() });
    await site.pull({ pos: [v(1).digest] });
    expect([site.told(), site.complete()]).toEqual([["threshold"], []]);
    site.source.manifest = manifest;
    await site.pull({ pos: [v(1).digest] });
    expect(site.complete()).toEqual([]);
    site.clock.now += HOUR;
    await site.pull({ pos: [v(1).digest] });
    expect([signatures.size, site.complete()]).toEqual([1, ["1.0.0"]]);
  });

  it("hides a root and a record for a day at most", async () => {
    await site.pull();
    const { roots, record } = site.source;
    site.publishRoot(2, rotated(2));
    site.publishRecord(signedSite({ number: 2 }));
    Object.assign(site.source, { roots: async () => [], record: async () => null });
    await site.pull();
    Object.assign(site.source, { roots, record });
    site.clock.now += 24 * HOUR;
    await site.pull();
    expect([site.trust().root?.document.number, site.trust().record?.number]).toEqual([2, 2]);
  });
});

it("applies a new root even where the pull fails right after it", async () => {
  await site.pull();
  site.publishRoot(2, rotated(2));
  site.publishRecord(signedSite({ number: 2 }));
  const { record } = site.source;
  site.source.record = () => Promise.reject(new Error("cut"));
  await site.pull().catch(() => {});
  expect(site.trust().root?.document.number).toBe(2);
  site.source.record = record;
  await site.pull();
  expect([site.trust().root?.document.number, site.trust().record?.number]).toEqual([2, 2]);
});

it("checks a refused record again under a root from the hub", async () => {
  await site.pull();
  site.publishRecord(signedSite({ number: 2, root: 2 }));
  await site.pull();
  expect(site.told()).toEqual(["root-chain"]);
  site.relay(rotated(2));
  await site.pull();
  expect(site.trust().record?.number).toBe(2);
});

it("pulls the other bundles where one branch is broken", async () => {
  site.publishRecord(signedSite({ number: 2, bundles: ["*"] }));
  site.commit("bundles/a-broken", { "README.md": "x" }, "1.0.0");
  site.publish(v(1));
  const { versions } = site.source;
  site.source.versions = (head) =>
    head.includes("a-broken") ? Promise.reject(new AppError("too-large", "x")) : versions(head);
  const { badContent } = await site.pull();
  expect([badContent?.code, site.complete()]).toEqual(["too-large", ["1.0.0"]]);
});

it.each([
  ["a file that was not requested", ["other.json"], "the source sent a file that was not requested"],
  ["no files", [], "the source did not send this file"],
])("stores no version from a source that sends %s", async (_title, paths, message) => {
  site.publish(v(1));
  site.source.blobs = async function* () {
    for (const path of paths) yield { path, bytes: Buffer.from("{}"), last: true };
  };
  const { badContent } = await site.pull();
  expect([site.complete(), badContent?.message]).toEqual([[], message]);
});

it("does not refuse a version because the link was cut before its manifest", async () => {
  site.publish(v(1));
  site.source.manifest = () => Promise.reject(new AppError("unreachable", "cut"));
  await expect(site.pull()).rejects.toThrow("cut");
  expect(site.cache.refusals()).toEqual([]);
});

it("checks a forged version again after an hour, but reports it only once", async () => {
  site.publish(forged(1));
  await site.pull({ pos: [forged(1).digest] });
  site.clock.now += HOUR;
  await site.pull({ pos: [forged(1).digest] });
  expect([site.asked("manifest"), site.told()]).toEqual([2, ["threshold"]]);
});

it.each([
  ["root2", 1],
  ["stranger", undefined],
] as const)("after a restart, the stored fleet head that %s has signed counts as %s", (signer, number) => {
  const roles = { ...rootDocument().roles, head: { keys: ["root2"], threshold: 1 } };
  site.cache.saveRoot(1, signedRoot());
  site.cache.saveRoot(2, signedRoot({ number: 2, roles, head: { freshFor: "1h" } }));
  const body = { fleet: "shops", number: 1, createdAt: formatTimestamp(NOW), root: 2, newest: {} };
  site.cache.saveHead(sign(body, HEAD_NAMESPACE, { root2: keys[signer] }));
  const { root, head, record } = loadTrust(site.cache, site.identity, quiet);
  expect([root?.document.number, head?.number, record]).toEqual([2, number, null]);
});
