import { expect, it } from "vitest";
import type { Assigned } from "../../../hub/fleet/site.ts";
import { unmetRequirementAt } from "../../../hub/rollout/desired/requirements.ts";
import { rolloutOf } from "../../../hub/rollout/model/run-id.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportedState } from "../../../shared/contract/messages/report.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { digestOf, memberOf, NO_FACTS, reportOf, targetOf, withReport } from "./samples.ts";

const POS: Target = { ...targetOf(2), requires: [{ bundle: "base", atLeast: "1.5.0" }] };
const BASE: Target = { ...targetOf(5), bundle: "base" };
const OLD_BASE: Target = { ...targetOf(4), bundle: "base" };
const REMOVED_BASE: Target = { ...targetOf(6), bundle: "base", removes: true };
const TILL: Target = { ...targetOf(7), bundle: "till", requires: [{ bundle: "pos", atLeast: "1.3.0" }] };
const published = new Map([BASE, OLD_BASE, REMOVED_BASE, TILL].map((each) => [shortenDigest(each.digest), each]));
const SENT: Assigned = { run: "till-1", digest: TILL.digest, values: "", record: 1, introduced: [1, 1], at: 0 };
const ROLLBACK: Assigned = { ...SENT, run: "base-2", digest: OLD_BASE.digest, kind: "rollback" };

const NEEDS_BASE = "it needs base 1.5.0 or newer, and the site has";
const BREAKS_TILL = "till 1.7.0 requires pos 1.3.0 or newer";

it.each<[rule: string, runs: (Target & { state?: ReportedState })[], why?: string | undefined, sent?: Assigned]>([
  ["a version may start where the required bundle is new enough", [BASE]],
  ["it waits where that bundle is too old", [OLD_BASE], `${NEEDS_BASE} 1.4.0`],
  ["it waits until that bundle is committed", [{ ...BASE, state: "verifying" }], `${NEEDS_BASE} none`],
  ["a removed bundle does not count", [REMOVED_BASE], `${NEEDS_BASE} none`],
  ["the site decides if the hub does not know the required bundle's version", [{ ...BASE, digest: digestOf(9) }]],
  ["an unknown version of a third bundle changes nothing", [{ ...TILL, digest: digestOf(9) }], `${NEEDS_BASE} none`],
  ["a version waits if another bundle requires a newer one", [BASE, TILL], BREAKS_TILL],
  ["an update of that bundle counts while it is under way", [BASE, { ...TILL, state: "applying" }], BREAKS_TILL],
  ["an update counts if it may begin at any moment", [BASE], BREAKS_TILL, SENT],
  ["an update that was withdrawn does not count", [BASE], undefined, { ...SENT, ended: [1, 2] }],
  ["a version waits if the required bundle is about to roll back", [BASE], `${NEEDS_BASE} 1.4.0`, ROLLBACK],
])("%s", (_, runs, why, sent) => {
  const items = runs.flatMap(
    ({ bundle, digest, state = "committed" }) =>
      reportOf({ bundle, digest: shortenDigest(digest), state }, undefined).items,
  );
  const member = withReport(
    memberOf("a", {}, { assigned: sent ? { [rolloutOf(sent.run)]: sent } : {} }),
    { ...reportOf({}, undefined), items },
    0,
  );
  expect(unmetRequirementAt(member, POS, { ...NO_FACTS, published })?.why).toBe(why);
});
