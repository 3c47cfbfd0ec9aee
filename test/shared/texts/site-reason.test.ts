import { expect, it } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { BlockReason } from "../../../shared/contract/messages/blocked.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { isPresentFailure } from "../../../shared/texts/labels.ts";
import { digestOf } from "../../hub/rollout/samples.ts";
import { siteOf, snapshotOf } from "../../hub/views/sample.ts";
import { detailsOf } from "../../hub/views/shown.ts";

function reasons(item: Partial<ReportItem>, assigned: number, reason?: BlockReason): string[] {
  const digest = digestOf(2).slice(0, 32);
  const site = { refusals: [{ bundle: "pos", digest, words: "CrashLoopBackOff" }] };
  const member = siteOf(
    "s-1",
    { failed: { digest, code: "unhealthy" }, ...item },
    { site, assigned, ...(reason && { blocked: { reason } }) },
  );
  return fleetView(snapshotOf({ members: [member] })).sites.flatMap(detailsOf);
}

it("names the cause of a failure, until the site should run another version", () => {
  expect(reasons({ state: "reverted", waitingOn: "failed-before" }, 2, "failed-before")).toEqual([
    expect.stringMatching(/^has rolled back from pos .*CrashLoopBackOff$/),
  ]);
  expect(reasons({ state: "reverted" }, 1)).toEqual([]);
  expect(reasons({ digest: digestOf(3).slice(0, 32) }, 3)).toEqual([]);
});

it("has sentences in place of codes", () => {
  expect(reasons({ waitingOn: "not-on-disk" }, 3, "not-on-disk")).toEqual([
    "has not started the update of pos: not all of its files are downloaded and verified yet",
  ]);
  const failed = { digest: digestOf(3).slice(0, 32), code: "kube" as const };
  expect(reasons({ state: "reverted", failed }, 3)).toEqual([
    expect.stringMatching(/^has rolled back from pos \S+ to \S+: the API server refused a request, or did not answer$/),
  ]);
});

it("a failure is past once the site should run another version, also while it waits for that", () => {
  const digest = digestOf(2).slice(0, 32);
  const item = { state: "reverted", failed: { digest, code: "unhealthy" }, waitingOn: "held" } as const;
  const members = [1, 2, 3].map((assigned) => siteOf(`s-${assigned}`, item, { assigned }));
  const bundles = fleetView(snapshotOf({ members })).sites.flatMap((site) => site.bundles);
  expect(bundles.map((bundle) => isPresentFailure(bundle, digest))).toEqual([false, true, false]);
});
