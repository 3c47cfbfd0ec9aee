import { expect, test } from "vitest";
import { buildBundle } from "../../../cli/build/build-bundle.ts";
import { asSameVersion, hasSameInputs, withCheckedStops } from "../../../cli/build/same-version.ts";
import { openRepository } from "../../../cli/git/repository.ts";
import { bundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { checkedStops } from "../../../shared/promotion/stopped-changes.ts";
import { releaseFleet } from "../release/release-fleet.ts";

test("signers who have heard of different stops arrive at the same bytes", async () => {
  const fleet = await releaseFleet();
  const root = JSON.parse(fleet.read("root/1.json")) as RootDocument;
  const history = async () => ({ head: null, versions: [], archived: [], reserved: [] });
  const withoutHub = await buildBundle(await openRepository(fleet.folder), "bundles/pos", root, history);
  const first = withCheckedStops(withoutHub, ["1.4.1"]);
  const signed = bundleManifest.parse(JSON.parse(Buffer.from(first.body).toString()));
  expect([checkedStops(signed.source.inputs), first.digest]).toEqual([["1.4.1"], sha256Hex(first.body)]);

  for (const second of [withoutHub, withCheckedStops(withoutHub, ["1.4.0", "1.4.1"])]) {
    expect(hasSameInputs(second.manifest, first.manifest)).toBe(true);
    expect(asSameVersion(second, first)?.digest).toBe(first.digest);
    expect(asSameVersion(first, second)?.digest).toBe(second.digest);
  }
});
