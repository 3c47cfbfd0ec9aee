import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import { MAX_OWNER_ENTRIES, type ReportedOwner } from "../../shared/contract/messages/owner.ts";
import type { Approval } from "../features/hold/approvals.ts";
import { storedManifest } from "../sources/stored-manifest.ts";
import { type DescribedVersion, describeChanges } from "../status/describe-changes.ts";
import type { WaitingUpdate } from "../status/status.ts";
import type { AgentStore } from "../store/store.ts";
import { isSameRevision } from "../target/bundle-state.ts";
import type { DesiredState } from "../target/desired-state.ts";
import type { OwnerState } from "../target/owner-rules.ts";
import { type BundleResolver, type DecisionContext, mayStillStart } from "./bundle-resolver.ts";

/** A revision that the site has downloaded, and is to run some day. */
export interface Upcoming {
  bundle: string;
  desired: DesiredState;
  /** This is null unless people should see that the revision waits. */
  shown: WaitingUpdate | null;
  /** This is what an approval of the revision would store. */
  approval: Omit<Approval, "who" | "at">;
  /** The revision is resolved with this context. */
  context: DecisionContext;
}

interface BundleInput {
  bundle: string;
  resolver: BundleResolver;
  toRun: DecisionContext;
  toPrepare: DecisionContext;
  /** Says who holds the site and why, or is null. */
  hold: string | null;
  /** Is true if the last decision was to wait for a hold, or for the owner. */
  isHeld: boolean;
}

/** Returns what the site is asked to run and to prepare, with the more urgent revision first. */
export function upcomingOf(input: BundleInput, store: AgentStore): Upcoming[] {
  const { bundle, resolver, toRun, toPrepare } = input;
  // People decide about the version at the end, and not about each step.
  const last = { ...toRun, adoption: toRun.adoption && { ...toRun.adoption, steps: [] } };
  const contexts = [last, { ...toPrepare, adopt: false, owner: toRun.owner }];
  const state = store.bundleState(bundle);
  const isNew = (desired: DesiredState) =>
    state === null ||
    mayStillStart(state, desired) ||
    (desired.retry && (state.committed === null || !isSameRevision(state.committed, desired)));
  return contexts.flatMap((context) => {
    // Resolving costs time, and most bundles wait for nothing.
    if (context === last && !input.isHeld && context.owner === undefined) return [];
    const desired = resolver.resolve(context);
    const objects = desired && !desired.ended && isNew(desired) ? resolver.objectsHash(desired, context.trust) : null;
    if (desired?.onDisk == null || objects === null) return [];
    const { version, pair, from } = desired.onDisk;
    const isShown = context !== last || input.isHeld;
    const shown = isShown ? describeUpdate(desired, objects, input, store) : null;
    return [{ bundle, desired, shown, approval: { version, pair, from, objects }, context }];
  });
}

function describeUpdate(desired: DesiredState, objects: string, input: BundleInput, store: AgentStore): WaitingUpdate {
  const { bundle, resolver, hold } = input;
  const { trust, owner } = input.toRun;
  const { running, committed = null } = store.bundleState(bundle) ?? {};
  const [before, after] = [running && resolver.content(running, trust), resolver.content(desired, trust)];
  const objectsOf = (content: typeof before) =>
    content != null && "rendered" in content ? content.rendered.objects : [];
  const target = after === null ? { version: "", pair: desired.pair } : describedVersion(after.manifest);
  const others = target.from === undefined ? [] : possibleSteps(desired, input, store);
  const { hasSteps, ...described } = describeChanges({
    committed,
    target,
    others,
    before: objectsOf(before),
    after: objectsOf(after),
  });
  const dryRun = store.preparations().find((each) => each.bundle === bundle && isSameRevision(each, desired));
  const approval = owner?.approvals.get(bundle);
  const block =
    desired.onDisk?.ownerBlock ??
    (owner === undefined && hold !== null ? { waitsFor: "hold" as const, message: hold } : null);
  return {
    bundle,
    version: desired.onDisk?.version ?? "",
    ...described,
    // The site can try the version only after its steps.
    dryRun: dryRun === undefined || hasSteps ? null : { problem: dryRun.code === null ? null : dryRun.words },
    waitsFor: block?.waitsFor ?? "rollout",
    message: block?.message ?? null,
    ...(approval?.objects === objects && { approved: { who: approval.who, at: approval.at } }),
  };
}

/** A drive names its steps. The hub names one step at a time, and only after the approval. */
function possibleSteps(
  { origin }: DesiredState,
  { bundle, toRun }: BundleInput,
  store: AgentStore,
): DescribedVersion[] {
  const versions =
    origin === "adopted" && toRun.adoption?.steps
      ? toRun.adoption.steps
      : store.versions().filter((each) => each.bundle === bundle);
  return versions.flatMap(({ digest }) => storedManifest(store, digest) ?? []).map(describedVersion);
}

function describedVersion(manifest: BundleManifest): DescribedVersion {
  return { ...manifest, pair: [manifest.epoch, manifest.seq] };
}

export function reportedOwner({ settings, approvals }: OwnerState, upcoming: readonly Upcoming[]): ReportedOwner {
  return {
    ...settings,
    offers: upcoming.slice(0, MAX_OWNER_ENTRIES).map(({ bundle, desired: { digest, values, record, onDisk } }) => ({
      bundle,
      digest: shortenDigest(digest),
      values,
      record,
      ...(onDisk?.ownerBlock && { waitsFor: onDisk.ownerBlock.waitsFor }),
    })),
    approvals: [...approvals]
      .slice(0, MAX_OWNER_ENTRIES)
      .map(([bundle, { version, who, at }]) => ({ bundle, version, who, at })),
  };
}
