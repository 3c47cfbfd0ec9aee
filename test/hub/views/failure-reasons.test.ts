import { expect, it } from "vitest";
import { failureReasons } from "../../../hub/views/failures/failure-reasons.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { targetOf } from "../rollout/samples.ts";
import { runOf, siteOf } from "./sample.ts";

const digest = targetOf(2).digest.slice(0, 32);
const RANGE =
  "v1 Service shop/till: not a valid object of its kind: spec.clusterIPs: provided IP is not in the valid range";

function reasons(explanations: Record<string, string | null>) {
  const outcomes = Object.keys(explanations).map((id): [string, [number, SiteOutcome]] => [id, [0, "failed"]]);
  const members = Object.entries(explanations).map(([id, words]) => {
    const refusals = words === null ? [] : [{ bundle: "pos", digest, words }];
    return [id, siteOf(id, {}, { site: { refusals } })] as const;
  });
  return failureReasons(runOf({ ...Object.fromEntries(outcomes), "s-well": [0, "succeeded"] }), new Map(members));
}

it("sites with the same reason share one entry, the most sites first", () => {
  const explanations = { "s-1": "disk full", "s-2": RANGE, "s-3": RANGE, "s-4": RANGE, "s-5": RANGE, "s-6": null };
  expect(reasons(explanations)).toEqual([
    { code: "unhealthy", words: RANGE, sites: 4, first: ["s-2", "s-3", "s-4"] },
    { code: "unhealthy", words: "disk full", sites: 1, first: ["s-1"] },
  ]);
});

it("there are at most five entries", () => {
  const many = Object.fromEntries(Array.from({ length: 9 }, (_, index) => [`s-${index}`, `reason ${index}`]));
  expect(reasons(many)).toHaveLength(5);
});
