import { onTestFinished } from "vitest";
import type { Assignment } from "../../../shared/contract/messages/assignment.ts";
import { JumpingClock } from "../../support/clock.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";
import { assignmentSet } from "../hub-link/session-site.ts";
import type { reconcilingSite } from "./reconciling-site.ts";
import { siteLoop } from "./site-loop.ts";

type LoopParts = Partial<Parameters<typeof siteLoop>[0]>;

/** Runs the loop of a lab site. The test gives it assignments, and moves its clock. */
export function assignedLoop(
  site: Pick<ReturnType<typeof reconcilingSite>, "cache" | "kube" | "live" | "trust">,
  parts: LoopParts = {},
) {
  const clock = new JumpingClock();
  let items: Assignment[] = [];
  const loop = siteLoop({
    store: site.cache,
    kube: site.kube,
    live: site.live(),
    clock,
    trust: () => site.trust,
    assignments: () => assignmentSet({ items }),
    ...parts,
  });
  onTestFinished(() => loop.stop());
  const cycle = async () => {
    loop.wake();
    await waitUntil(() => !loop.isBusy());
  };
  return {
    clock,
    cycle,
    stop: () => loop.stop(),
    viewOf: (bundle: string) => loop.viewOf(bundle),
    report: () => loop.latestReport(),
    waiting: () => loop.waitingUpdates().map(({ shown }) => shown),
    assign: async (...next: Assignment[]) => {
      items = next;
      await cycle();
    },
    /** Runs cycles until the check no longer throws. */
    until: (check: () => void) => waitFor(() => cycle().then(check)),
    /** Does the same, and moves the clock forward after each cycle. */
    hurryUntil: (stepMs: number, check: () => void) =>
      waitFor(async () => {
        await cycle();
        clock.jump(stepMs);
        check();
      }),
  };
}
