import { beforeEach, describe, expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { changedFiles, createDelta } from "../../../shared/source/bundle-delta.ts";
import { deltaName } from "../../../shared/source/source.ts";
import { configMap, keys, type SignedBundle, signedBundle } from "../../support/fleet.ts";
import { pullingSite } from "./site.ts";

const many = (seq: number) =>
  signedBundle(
    { seq },
    [0, 1, 2].map((index) => configMap(`till-${index}`, { greeting: index === 1 ? `v${seq}` : "same" })),
  );

let site: ReturnType<typeof pullingSite>;
beforeEach(async () => {
  site = pullingSite();
  site.publish(many(1));
  await site.pull();
});

async function frame(from: SignedBundle, to: SignedBundle): Promise<Uint8Array> {
  const [old, next] = [from, to].map(
    ({ document }): BundleManifest => JSON.parse(Buffer.from(document.body).toString()),
  );
  if (old === undefined || next === undefined) throw new Error("two versions");
  const changed = changedFiles(old, next).map(({ path }) => ({ path, bytes: to.files.get(path) ?? new Uint8Array() }));
  const made = await createDelta(
    { body: from.document.body, file: (path) => from.files.get(path) ?? null },
    { document: to.document, changed },
  );
  if (made === null) throw new Error("too large");
  return made;
}

/** Publishes a version together with its deltas. */
function publish(to: SignedBundle, frames: Readonly<Record<string, Uint8Array>>): void {
  site.publish(to);
  site.commit("deltas/pos", frames, "deltas", true);
}

it("fetches the newest version as a delta", async () => {
  publish(many(2), { [deltaName(many(1).digest)]: await frame(many(1), many(2)) });
  const before = site.asked("versions");
  await site.pull();
  expect(site.complete()).toEqual(["1.0.0", "1.1.0"]);
  await site.pull();
  expect([site.asked("versions"), site.asked("blobs"), site.asked("delta")]).toEqual([before, 1, 1]);
});

it("skips versions, which are fetched when they are assigned", async () => {
  site.publish(many(2));
  site.publish(many(3));
  publish(many(4), { [deltaName(many(1).digest)]: await frame(many(1), many(4)) });
  await site.pull();
  expect(site.complete()).toEqual(["1.0.0", "1.3.0"]);
  await site.pull({ pos: [many(2).digest] });
  expect(site.complete()).toEqual(["1.0.0", "1.1.0", "1.3.0"]);
});

it("is not used for a site that is further behind", async () => {
  publish(many(9), { [deltaName(many(5).digest)]: await frame(many(5), many(9)) });
  await site.pull();
  expect(site.complete()).toEqual(["1.0.0", "1.8.0"]);
});

describe("the whole version is fetched where the delta is", () => {
  const foreign = () => signedBundle({ seq: 2 }, undefined, { pos: keys.stranger });
  const cases: [string, () => Uint8Array | Promise<Uint8Array>][] = [
    ["made for another base", () => frame(many(5), many(2))],
    ["for a version that a stranger signed", () => frame(many(1), foreign())],
    ["for the version on disk", () => frame(many(1), many(1))],
    ["truncated", async () => (await frame(many(1), many(2))).subarray(0, 40)],
    [
      "with a byte changed",
      async () => (await frame(many(1), many(2))).map((byte, at) => (at === 30 ? byte ^ 1 : byte)),
    ],
    ["empty", () => new Uint8Array()],
    ["all zeros", () => new Uint8Array(100_000)],
  ];

  it.each(cases)("%s", async (_title, made) => {
    publish(many(2), { [deltaName(many(1).digest)]: await made() });
    await site.pull();
    expect([site.complete(), site.told(), site.cache.refusals()]).toEqual([["1.0.0", "1.1.0"], [], []]);
  });
});

it("fetches the whole version if the delta is too large, but not if the link is cut", async () => {
  publish(many(2), { [deltaName(many(1).digest)]: await frame(many(1), many(2)) });
  site.source.delta = () => Promise.reject(new AppError("unreachable", "cut"));
  await expect(site.pull()).rejects.toThrow("cut");
  expect(site.complete()).toEqual(["1.0.0"]);
  site.source.delta = () => Promise.reject(new AppError("too-large", "the delta is too large"));
  await site.pull();
  expect([site.complete(), site.told()]).toEqual([["1.0.0", "1.1.0"], []]);
});
