import { expect, test } from "vitest";
import { listWarnings, refuseMisspelledBundles } from "../../../cli/join/check-list.ts";
import { rootDocument } from "../../support/fleet.ts";

const sitesWith = (...bundles: string[]) => [{ site: "s-1", serial: "AB1", bundles }];

test("a bundle that is one letter from a delegated one is refused", () => {
  const refusal = (bundle: string) => () => refuseMisspelledBundles(sitesWith(bundle), rootDocument(), "a.csv");
  expect(refusal("psos")).toThrow("s-1 has the bundle psos, which the root does not name");
  for (const bundle of ["pos", "pos2", "signage", "ps*"]) expect(refusal(bundle)).not.toThrow();
});

test("a bundle that is not published, and similar to one that is, is warned of", () => {
  expect(listWarnings(sitesWith("agent", "pos", "psos", "base-*"), ["pos"], true)).toEqual([
    "s-1 has the bundle psos, which is not published; did you mean pos?",
  ]);
});

test("with a shared join file, a row needs a serial number or a hostname", () => {
  const sites = ["s-1", "s-2"].map((site) => ({ site, bundles: ["pos"] }));
  expect(listWarnings(sites, [], true)).toEqual([
    expect.stringContaining("no machine can be accepted as s-1 and 1 more"),
  ]);
  expect(listWarnings(sites, [], false)).toEqual([]);
});
