import { expect, it } from "vitest";
import type { Assigned } from "../../../hub/fleet/site.ts";
import { isReady } from "../../../hub/rollout/facts/dry-run.ts";
import {
  failureOf,
  holdReason,
  isDownloading,
  isSent,
  refusalCode,
  requestFor,
  siteState,
} from "../../../hub/rollout/facts/evidence.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { digestOf, memberOf, reportOf, runOf, targetOf, withReport } from "./samples.ts";

const V2 = { bundle: "pos", digest: shortenDigest(digestOf(2)), values: "", record: 1 };
const OTHER_CONTENT = { digest: shortenDigest(digestOf(3)) };
const SENT: Assigned = { run: "pos-1", digest: digestOf(2), values: "", record: 1, introduced: [1, 1], at: 0 };

const reporting = (more: Partial<Report>) => withReport(memberOf("a"), { ...reportOf({}, undefined), ...more }, 0);

it.each([
  ["a refusal counts for the version that it names", {}, "digest"],
  ["a refusal of another version of the bundle does not count", OTHER_CONTENT, undefined],
  ["a refusal for another bundle does not count", { bundle: "web" }, undefined],
])("%s", (_, other, code) => {
  expect(refusalCode(reporting({ refused: [{ ...V2, code: "digest", ...other }] }).site, "pos", digestOf(2))).toBe(
    code,
  );
});

it.each([
  ["a failure counts for the version, values and record that it names", {}, "unhealthy"],
  ["a failure of other content does not count", OTHER_CONTENT, null],
  ["a failure with another site record does not count", { record: 2 }, null],
])("%s", (_, other, code) => {
  const [item] = reportOf({ failed: { ...V2, code: "unhealthy", ...other } }, undefined).items;
  expect(failureOf(item, SENT)).toBe(code);
});

it.each([
  ["a site waits for the images that it downloads", {}, true],
  ["it does not wait for the images of another version", OTHER_CONTENT, false],
  ["it does not wait for images that it cannot download in advance", { state: "unprotected" as const }, false],
])("%s", (_, other, waits) => {
  const { site } = reporting({ images: [{ ...V2, state: "downloading", message: "", ...other }] });
  expect(isDownloading(site, digestOf(2))).toBe(waits);
});

it.each<[string, Partial<Assigned>, boolean]>([
  ["a site needs no new assignment for what it was sent", {}, true],
  ["it needs one for other content", { digest: digestOf(3) }, false],
  ["it needs one for other values", { values: "other" }, false],
  ["it needs one if the last one only repeated what it had", { kind: "repeat" }, false],
])("%s", (_, other, expected) => {
  const revision = { target: targetOf(2), record: 1, run: "pos-1", mayStart: true, mayGoDown: false };
  const site = { ...siteState(memberOf("a"), "pos"), sent: { ...SENT, ...other } };
  expect(isSent(revision, undefined, site)).toBe(expected);
});

it("a person's request for one version does not apply to another", () => {
  const site = { ...siteState(memberOf("a"), "pos"), asked: { again: { run: "pos-1", version: "other", record: 1 } } };
  expect(requestFor(site, "pos-1", targetOf(2))).toBeUndefined();
});

it("a hold at the hub and a hold at the site are both named", () => {
  const site = { ...reporting({ held: "stock-taking" }).site, hold: { who: "ada", reason: "sale", at: 0 } };
  expect(holdReason(site)).toBe("sale (ada, at the hub); stock-taking");
});

it.each<[string, Partial<Report>, boolean]>([
  ["the dry run of another bundle does not matter", { prepared: [{ ...V2, bundle: "web", code: "kube" }, V2] }, true],
  ["a site that cannot get the images is not ready", { prepared: [V2], refused: [{ ...V2, code: "image" }] }, false],
])("%s", (_, report, expected) => {
  const member = reporting(report);
  expect(isReady(runOf([member]), pendingProgress(0, 0), siteState(member, "pos"))).toBe(expected);
});
