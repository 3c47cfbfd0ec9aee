import { expect, test } from "vitest";
import type { BlockReason } from "../../../shared/contract/messages/blocked.ts";
import { withReport } from "./samples.ts";
import { played } from "./scenario.ts";

const FAILS = "report a failed v2 failed=unhealthy";

/** A first version has failed and stays in the cluster. The site gives this reason after a retry. */
function afterRetry(reason: BlockReason): string {
  const { hub } = played("fleet;   a", "rollout v2", "step", FAILS, "step", "retry ada repaired", "step", FAILS);
  const member = hub.member("a");
  const body = member.site.report!.body;
  hub.fleet.set("a", withReport(member, { ...body, blocked: [{ bundle: "pos", reason }] }, hub.now));
  return hub.turn().states[0]!.run.phase.kind;
}

test.each(["downloading", "marks-unread"] as const)("a retry that waits with %s does not pause the run", (reason) => {
  expect(afterRetry(reason)).toBe("rolling");
});

test("a retry that has failed too pauses the run again", () => {
  expect(afterRetry("failed-before")).toBe("paused");
});
