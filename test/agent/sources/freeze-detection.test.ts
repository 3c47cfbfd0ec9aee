import { beforeEach, describe, expect, it } from "vitest";
import { staleSince } from "../../../agent/sources/freeze-detection.ts";
import { HEAD_NAMESPACE } from "../../../shared/contract/documents/fleet-head.ts";
import type { VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { configMap, keys, NOW, rootDocument, sign, signedBundle, signedRoot } from "../../support/fleet.ts";
import { pullingSite } from "./site.ts";

const HOUR = 3_600_000;
const roles = { ...rootDocument().roles, head: { keys: ["root2"], threshold: 1 } };
const withHeads = () => signedRoot({ number: 2, roles, head: { freshFor: "2d" } });
const v = (seq: number) => signedBundle({ seq }, [configMap("till", { greeting: `v${seq}` })]);

const head = (number: number, newest: Record<string, VersionOrder>, createdAt = "2026-11-02T07:00:00Z", root = 2) =>
  sign({ fleet: "shops", number, createdAt, root, newest }, HEAD_NAMESPACE, { root2: keys.root2 });

let site: ReturnType<typeof pullingSite>;
beforeEach(() => {
  site = pullingSite();
  site.publishRoot(2, withHeads());
});

/** Hours since then; null where nothing is withheld. */
function since(hoursLater = 0, synced = true): number | null {
  const shown = { versions: site.cache.versions(), refusals: site.cache.refusals() };
  const found = staleSince(site.trust(), shown, { now: NOW + hoursLater * HOUR, synced });
  return found === null ? null : (found - NOW) / HOUR;
}

describe("a site with a signed list of the newest versions", () => {
  it("is up to date while it has them", async () => {
    site.publish(v(1));
    site.publishHead(head(1, { pos: [1, 1] }));
    await site.pull();
    expect([site.trust().head?.number, since()]).toEqual([1, null]);
  });

  it("notices a version that no source has", async () => {
    site.publish(v(1));
    site.publishHead(head(1, { pos: [1, 2] }));
    await site.pull();
    expect(since()).toBe(-1);
    site.publish(v(2));
    await site.pull();
    expect(since()).toBeNull();
  });

  it("does not count a refused version as withheld", async () => {
    site.publish(v(1));
    site.publish(signedBundle({ seq: 2, scope: [{ sites: { ring: "north" } }] }));
    site.publishHead(head(1, { pos: [1, 2] }));
    await site.pull();
    expect([site.told(), since()]).toEqual([["scope"], null]);
  });

  it("counts a version without its files as withheld", async () => {
    site.publish(v(1));
    site.publish(v(2), "pos", new Map());
    site.publishHead(head(1, { pos: [1, 2] }));
    await site.pull();
    expect([site.told(), since()]).toEqual([["not-found"], -1]);
  });

  it("ignores a version that a stranger signed", async () => {
    site.publish(v(1));
    site.publish(signedBundle({ seq: 2 }, undefined, { pos: keys.stranger }));
    site.publishHead(head(1, { pos: [1, 2] }));
    await site.pull();
    expect(since()).toBe(-1);
  });

  it("ignores bundles that its record does not name", async () => {
    site.publish(v(1));
    site.publishHead(head(1, { pos: [1, 1], base: [4, 4] }));
    await site.pull();
    expect(since()).toBeNull();
  });

  it("counts an expired list as withheld, with a synced clock only", async () => {
    site.publish(v(1));
    site.publishHead(head(1, { pos: [1, 1] }));
    await site.pull();
    expect([since(46), since(48), since(48, false)]).toEqual([null, 47, null]);
  });
});

describe("the list of the newest versions", () => {
  it("is not replaced by an older one, or by another one with the same number", async () => {
    site.publishHead(head(5, { pos: [1, 1] }));
    await site.pull();
    site.publishHead(head(4, { pos: [1, 1] }));
    await site.pull();
    site.publishHead(head(5, { pos: [1, 9] }));
    await site.pull();
    expect([site.trust().head?.number, site.told()]).toEqual([5, ["rollback", "equivocation"]]);
  });

  it("needs the signature of the role in the root", async () => {
    site.publishHead(sign({ fleet: "shops" }, HEAD_NAMESPACE, { pos: keys.pos }));
    await site.pull();
    expect([site.trust().head, site.told()]).toEqual([null, ["threshold"]]);
    const other = pullingSite();
    other.publishHead(head(1, {}));
    await other.pull();
    expect([other.trust().head, other.told()]).toEqual([null, []]);
  });
});

it("refuses a fork of the root chain", async () => {
  await site.pull();
  site.publishRoot(2, signedRoot({ number: 2, roles, head: { freshFor: "3d" } }));
  await site.pull();
  expect([site.trust().root?.document.head?.freshFor, site.told()]).toEqual(["2d", ["root-chain"]]);
});
