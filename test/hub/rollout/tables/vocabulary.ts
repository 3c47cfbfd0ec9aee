/** The tables in test/golden/rules use these names for versions and for the settings of a file. */

import { shortenDigest } from "../../../../shared/contract/documents/schema-types.ts";
import type { Target } from "../../../../shared/waves/plan.ts";
import { digestOf, targetOf } from "../samples.ts";

/** Each row begins at noon, and each event takes one second. */
export const NOON = "2026-01-01T12:00:00Z";

const FIRST_WAVE = { name: "lab", sites: { id: "a" } };
const THREE_SOAKING = {
  name: "lab",
  sites: { matchExpressions: [{ key: "id", operator: "In", values: ["a", "b", "c"] }] },
  soak: "30d",
};

const FOUR = { name: "lab", sites: { matchExpressions: [{ key: "id", operator: "In", values: [..."abcd"] }] } };

/** A rollout selects the sites of the region with its name, unless a setting says otherwise. */
export const SETTINGS: Readonly<Record<string, object>> = {
  everywhere: { sites: {} },
  "only-a": { sites: { id: "a" } },
  northern: { sites: { region: "north" } },
  western: { sites: { region: "west" } },
  "only-b": { sites: { id: "b" } },
  "not-a": { sites: { matchExpressions: [{ key: "id", operator: "NotIn", values: ["a"] }] } },
  exclusive: { exclusive: true },
  "only-c": { sites: { id: "c" } },
  canary: { waves: [FIRST_WAVE] },
  soaking: { waves: [{ ...FIRST_WAVE, soak: "30d" }] },
  approved: { waves: [{ ...FIRST_WAVE, approve: 1 }] },
  "three-waves": { waves: [FIRST_WAVE, { name: "early", sites: { id: "b" } }] },
  "three-soaking": {
    waves: [THREE_SOAKING],
    site: { reportEvery: "1d" },
  },
  "three-soaking-approved": { waves: [{ ...THREE_SOAKING, approve: 1 }], quorum: "50%" },
  "lab-of-an-hour": {
    waves: [
      { ...THREE_SOAKING, soak: "1h" },
      { name: "early", sites: { id: "d" } },
    ],
    site: { reportEvery: "1d" },
  },
  "all-soaking": { waves: [{ name: "all", soak: "30d" }], site: { reportEvery: "1d" } },
  "four-soaking": { waves: [{ ...FOUR, soak: "2d" }], site: { reportEvery: "1d" } },
  "three-of-four-soaking": { waves: [{ ...FOUR, soak: "2d", success: "75%" }], site: { reportEvery: "1d" } },
  "any-two": { waves: [{ name: "canary", take: 2, soak: "30d" }], site: { reportEvery: "1d" } },
  "patient-waves": { waves: [FIRST_WAVE, { name: "early", sites: { id: "b" } }], site: { reportEvery: "1d" } },
  "reporting-daily": { site: { reportEvery: "1d" } },
  nightly: { windows: [{ cron: "0 2 * * *", for: "2h", zone: "UTC" }] },
  "at-noon": { windows: [{ cron: "0 12 * * *", for: "2h", zone: "UTC" }] },
  "for-90s": { windows: [{ cron: "0 2 * * *", for: "90s", zone: "UTC" }] },
  "one-by-one": { pace: { concurrent: 1 } },
  "one-a-minute": { pace: { perMinute: 1 } },
  ramped: { pace: { ramp: 2 } },
  prepared: { prepare: { ready: "100%" } },
  guarded: { prepare: { ready: "100%", approveTakeover: true } },
  "half-prepared": { prepare: { ready: "50%" } },
  tolerant: { failure: { over: "50%" }, waves: [{ name: "rest", success: "50%" }] },
  "half-present": { quorum: "50%" },
  revertAll: onFailure("revertAll"),
  revertWave: onFailure("revertWave"),
  "revertAll-of-five": onFailure("revertAll", { minSample: 5, over: "40%" }),
  "none-offline": { offlineAtMost: "0%" },
  "ignoring-late": { late: "ignore" },
  "after-south": { after: [{ rollout: "south" }] },
  "after-west": { after: [{ rollout: "west" }] },
  "an-hour-after-south": { after: [{ rollout: "south", soak: "1h" }] },
  "pausing-for-crashes": { crashes: "pause" },
  emergency: { lane: "emergency" },
  fast: { lane: "fast" },
  "keeping-v2": { keep: ["1.2.0"] },
  planned: { waves: "auto" },
};

function onFailure(then: string, limits: object = {}): object {
  // oxlint-disable-next-line unicorn/no-thenable -- this is a key of the rollout file
  return { failure: { then, ...limits } };
}

/** These are the signed properties that a version can have. */
export const PROPERTIES: Readonly<Record<string, Partial<Target>>> = {
  "has noReturn": { noReturn: true },
  "has the floor v2": { floor: [1, 2] },
  "has the floor v3": { floor: [1, 3] },
  "is from v2": { from: [1, 2] },
  "is from v3": { from: [1, 3] },
  "is from v4": { from: [1, 4] },
  "has only a in its scope": { scope: [{ sites: { id: "a" } }] },
  "delays c by an hour": { delays: { scope: [{ sites: { id: "c" }, after: "1h" }], createdAt: NOON } },
  "requires base": { requires: [{ bundle: "base", atLeast: "1.1.0" }] },
  "has Pods": { hasPods: true },
  "has no Pods": { hasPods: false },
  "removes the bundle": { removes: true },
};

/** The bundle `till` requires v2 of the bundle that the rollouts update. */
export const OTHER_BUNDLES: Readonly<Record<string, Target>> = {
  base: { ...targetOf(1), bundle: "base", digest: digestOf(101) },
  "old-base": { ...targetOf(0), bundle: "base", digest: digestOf(100) },
  till: { ...targetOf(1), bundle: "till", digest: digestOf(102), requires: [{ bundle: "pos", atLeast: "1.2.0" }] },
};

/** `v2` is 1.2.0, and `v2+5` adds the value 5. The hotfix `v2.1` was published after all others. */
export const VERSIONS: Readonly<Record<string, Target>> = Object.fromEntries(
  [
    ...[1, 2, 3, 4, 5].flatMap((number): [string, Target][] => [
      [`v${number}`, targetOf(number)],
      ...[5, 6, 7].map((value): [string, Target] => [`v${number}+${value}`, targetOf(number, { REPLICAS: value })]),
    ]),
    ["v2.1", { ...targetOf(9), version: "1.2.1" }] as const,
    ["v1.1", { ...targetOf(8), version: "1.1.1" }] as const,
    ["spring", { ...targetOf(6), version: "spring" }] as const,
    ["hotfix", { ...targetOf(7), version: "hotfix" }] as const,
  ].map(([name, target]) => [name, { ...target, floor: [1, 1] }]),
);

/** Names a version as above. `v2#3` is v2 with the third site record, and `#1` is left out. */
export function nameOf(revision: { digest: string; values: string; record?: number } | undefined): string {
  if (revision === undefined) return "nothing";
  const { digest, values, record = 1 } = revision;
  const [name] =
    Object.entries(VERSIONS).find(
      ([, each]) => each.digest.startsWith(shortenDigest(digest)) && each.values === values,
    ) ?? [];
  return record === 1 ? `${name}` : `${name}#${record}`;
}

export function lookUp<Value>(table: Readonly<Record<string, Value>>, name: string): Value {
  const value = table[name];
  if (value === undefined) throw new Error(`"${name}" is none of: ${Object.keys(table).join(", ")}`);
  return value;
}
