import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import type { Assignment, AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import type { Adoption, AgentStore, BundleState } from "../store/store.ts";

/** A site sends a report after this time even if nothing has changed. */
const IDLE_REPORT_MS = 6 * 3_600_000;

/** An adoption ends when the hub sends another assignment set. */
export function activeAdoption(
  store: AgentStore,
  bundle: string,
  set: Pick<AssignmentSet, "term" | "number"> | null,
): Adoption | null {
  const adoption = store.adoptions().get(bundle);
  if (adoption === undefined) return null;
  const { against } = adoption;
  const isSame = set === null ? against === null : against?.[0] === set.term && against[1] === set.number;
  return isSame ? adoption : null;
}

/** Returns one adoption for each version that the site has yet to commit. The next one is first. */
export function remainingSteps({ steps = [], ...adoption }: Adoption, state: BundleState | null): Adoption[] {
  const committed = state?.committed?.digest;
  const left = steps.slice(steps.findIndex(({ digest }) => digest === committed) + 1);
  return committed === adoption.digest ? [adoption] : [...left.map((step) => ({ ...adoption, ...step })), adoption];
}

/** Returns the longest time between two reports, in ms. */
export function reportIntervalMs(items: readonly Assignment[]): number {
  const requested = items.flatMap((item) => (item.reportEvery === undefined ? [] : [durationMs(item.reportEvery)]));
  return Math.max(250, Math.min(IDLE_REPORT_MS, ...requested));
}
