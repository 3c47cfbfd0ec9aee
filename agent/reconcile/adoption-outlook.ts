import { remainingSteps } from "../adopt/active-adoption.ts";
import type { Outlook } from "../adopt/adopt.ts";
import { blockOf } from "../hub-link/waiting-on.ts";
import type { AgentStore } from "../store/store.ts";
import { isSameRevision } from "../target/bundle-state.ts";
import { blockerAfterSteps, firstBlocker } from "../target/start-checks.ts";
import type { BundleResolver, DecisionContext } from "./bundle-resolver.ts";

/** Runs the checks of a start for the adoption in `context`, and changes nothing. */
export function adoptionOutlook(
  bundle: string,
  { store, resolver }: { store: AgentStore; resolver: BundleResolver },
  context: DecisionContext,
): Outlook {
  const { trust } = context;
  const resolve = (adoption: DecisionContext["adoption"]) =>
    resolver.resolve({ ...context, adoption, assignment: null, adopt: false });
  const desired = resolve(context.adoption);
  if (desired === null) return { change: "objects", block: { reason: "not-on-disk" } };
  const bundleState = store.bundleState(bundle);
  const versionMarks = store.versionMarks().get(bundle) ?? null;
  const hasFailed = bundleState?.state === "failed" || bundleState?.state === "stuck";
  const running = bundleState?.running;
  if (running !== undefined && !hasFailed && isSameRevision(running, desired)) return { change: "none", block: null };
  const hasSameObjects = running && resolver.objectsHash(running, trust) === resolver.objectsHash(desired, trust);
  const later = context.adoption === null ? [] : remainingSteps(context.adoption, bundleState).slice(1);
  const ofLater = later.flatMap((adoption) => blockerAfterSteps(resolve(adoption)) ?? []);
  // A required bundle can still arrive, so that block must not hide one that lasts.
  const blocker =
    ofLater.find(({ reason }) => reason !== "requires") ??
    firstBlocker(desired, { ...context, bundleState, versionMarks, record: trust.record }) ??
    ofLater[0];
  const withSameObjects = hasFailed ? "retry" : "record";
  return { change: hasSameObjects ? withSameObjects : "objects", block: blockOf(blocker ?? null) };
}
