import type { Outlook } from "../adopt/adopt.ts";
import { blockOf } from "../hub-link/waiting-on.ts";
import type { AgentStore } from "../store/store.ts";
import { isSameRevision } from "../target/bundle-state.ts";
import { firstBlocker } from "../target/start-checks.ts";
import type { BundleResolver, DecisionContext } from "./bundle-resolver.ts";

/** Runs the checks of a start for the adoption in `context`, and changes nothing. */
export function adoptionOutlook(
  bundle: string,
  { store, resolver }: { store: AgentStore; resolver: BundleResolver },
  context: DecisionContext,
): Outlook {
  const { trust } = context;
  const desired = resolver.resolve({ ...context, assignment: null, adopt: false });
  if (desired === null) return { change: "objects", block: { reason: "not-on-disk" } };
  const bundleState = store.bundleState(bundle);
  const versionMarks = store.versionMarks().get(bundle) ?? null;
  const hasFailed = bundleState?.state === "failed" || bundleState?.state === "stuck";
  const running = bundleState?.running;
  if (running !== undefined && !hasFailed && isSameRevision(running, desired)) return { change: "none", block: null };
  const hasSameObjects = running && resolver.objectsHash(running, trust) === resolver.objectsHash(desired, trust);
  const blocker = firstBlocker(desired, { ...context, bundleState, versionMarks, record: trust.record });
  const withSameObjects = hasFailed ? "retry" : "record";
  return { change: hasSameObjects ? withSameObjects : "objects", block: blocker && blockOf(blocker) };
}
