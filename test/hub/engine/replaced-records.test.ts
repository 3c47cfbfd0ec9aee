import { expect, test } from "vitest";
import type { EngineState } from "../../../hub/engine/engine-state.ts";
import { withUsableRecords } from "../../../hub/engine/replaced-records.ts";
import { packSignedDocument } from "../../../shared/source/mirror-layout.ts";
import { keys, signedSite, siteDocument, trustedRoot } from "../../support/fleet.ts";
import { memberOf } from "../rollout/samples.ts";

test("a drive gets no earlier record that the root does not accept, or that was for another machine", () => {
  const earlierRecords = [
    signedSite({ number: 1 }, keys.stranger),
    signedSite({ number: 2, box: `age1${"q".repeat(58)}` }),
    signedSite({ number: 3 }),
  ].map((each, index) => ({ number: index + 1, replacedAt: 0, file: packSignedDocument(each).toString("base64") }));
  const state = { roots: [{ root: trustedRoot() }], record: () => ({ record: siteDocument({ number: 4 }) }) };
  const member = memberOf("s-1");
  const { site } = withUsableRecords(
    { ...member, site: { ...member.site, earlierRecords } },
    state as unknown as EngineState,
  );
  expect(site.earlierRecords?.map(({ number }) => number)).toEqual([3]);
});
