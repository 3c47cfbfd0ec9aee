import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import type { HubSession } from "../hub-link/hub-session.ts";
import type { ReconcileLoop } from "../reconcile/loop.ts";
import { storedManifest } from "../sources/stored-manifest.ts";
import type { Status, VisitAnswer } from "../status/status.ts";
import type { AgentStore } from "../store/store.ts";
import { isMoving } from "../target/bundle-state.ts";

interface VisitDeps {
  store: AgentStore;
  loop: Pick<ReconcileLoop, "isBusy" | "latestReport" | "views">;
  hubSession: Pick<HubSession, "signVisit">;
  status(): Status;
}

/** A cycle may start the next update, so the report waits this long for a pause between cycles. */
const CYCLE_WAIT_MS = 60_000;
/** The agent gives an update up at its deadline, and the report should show that. */
const AFTER_DEADLINE_MS = 30_000;

/** Answers `adopt --report`, which asks again until no update is under way. */
export function answerVisit({ isLate }: { isLate: boolean }, deps: VisitDeps): VisitAnswer {
  const { store, loop, hubSession, status } = deps;
  const report = loop.latestReport();
  const updates = loop.views().flatMap(({ bundle, lastDecision }) => {
    const state = store.bundleState(bundle);
    if (state !== null && isMoving(state)) return [state.running.digest];
    const { decision, desired } = lastDecision ?? {};
    return decision?.do === "stay" && decision.reason === "downloading" && desired ? [desired.digest] : [];
  });
  if (report !== null && (isLate || (updates.length === 0 && !loop.isBusy())))
    return { visit: hubSession.signVisit(report), status: status() };
  const deadlines = updates.map((digest) => durationMs(storedManifest(store, digest)?.health.deadline ?? "0"));
  const atMostMs = Math.max(CYCLE_WAIT_MS, ...deadlines.map((ms) => ms + AFTER_DEADLINE_MS));
  // The wait begins again after each step, because each version has a deadline of its own.
  const committed = store.bundleStates().map((state) => state.committed?.digest);
  return { waitsFor: [...updates, ...committed].join(), atMostMs };
}
