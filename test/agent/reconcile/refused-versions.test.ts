import { expect, it } from "vitest";
import type { BundleReportInput } from "../../../agent/hub-link/report.ts";
import { refusedVersions } from "../../../agent/reconcile/refused-versions.ts";
import type { Trust } from "../../../agent/sources/trust.ts";
import type { Refusal } from "../../../agent/store/store.ts";

const TRUST = { root: { document: { number: 1 } }, record: { number: 1 } } as Trust;
const DIGEST = "ab".repeat(32);

function isReported(pair: Refusal["pair"], needed: string[] = [], code: Refusal["code"] = "digest"): boolean {
  const refusal = { bundle: "pos", id: "git 1", digest: DIGEST, pair, words: "", root: 1, record: 1, at: 0 };
  const running = { bundleState: { bundle: "pos", committed: { pair: [1, 3] } } } as BundleReportInput;
  const content = { versions: [], refusals: [{ ...refusal, code }], needed };
  return refusedVersions(content, TRUST, [running]).length > 0;
}

it("a refused version is reported until a newer one is committed, and while the site needs it", () => {
  expect([isReported([1, 4]), isReported([1, 3]), isReported(null)]).toEqual([true, true, true]);
  expect([isReported([1, 2]), isReported([1, 2], [DIGEST])]).toEqual([false, true]);
});

it("a version for other sites is reported only if the hub asks for it", () => {
  expect([isReported([1, 4], [], "scope"), isReported([1, 4], [DIGEST], "scope")]).toEqual([false, true]);
});
