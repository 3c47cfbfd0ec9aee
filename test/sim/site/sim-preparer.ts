import { eventOf } from "../../../agent/hub-link/events.ts";
import type { AgentStore, Preparation } from "../../../agent/store/store.ts";
import { decidePreparation, isSameRequest } from "../../../agent/target/decide-preparation.ts";
import type { DesiredState } from "../../../agent/target/desired-state.ts";
import type { TrustedTime } from "../../../agent/target/trusted-time.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { PreparedRevision as Reported } from "../../../shared/contract/messages/report.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { VerifiedSiteRecord } from "../../../shared/verify/site-record.ts";
import type { SimContext } from "../sim-context.ts";
import { REFUSED_WITH, type Version } from "../versions.ts";
import type { SimCluster } from "./sim-cluster.ts";

const REST_MS = 60_000;

interface Deps {
  context: SimContext;
  site: string;
  cache: AgentStore;
  versions: ReadonlyMap<string, Version>;
  boot: string;
  record(): VerifiedSiteRecord;
  clusterOf(bundle: string): SimCluster;
  /** Whether the downloaded version was refused. */
  isForged(digest: string): boolean;
  /** The version to prepare. */
  wanted(bundle: string, set: AssignmentSet): DesiredState | null;
  onChange(): void;
}

/**
 * Dry runs of one agent process. Like `agent/reconcile/preparer.ts`, with the agent's real
 * decisions and simulated answers of the cluster.
 */
export class SimPreparer {
  private readonly deps: Deps;
  private underway: string | null = null;
  private restUntil = 0;
  private wakeAt: number | null = null;
  private over = false;

  constructor(deps: Deps) {
    this.deps = deps;
  }

  /** Returns the part for the report. */
  look(
    set: AssignmentSet | null,
    circumstances: { time: TrustedTime; versionMarksKnown: boolean; now: number },
  ): Reported[] {
    const { cache } = this.deps;
    this.wakeAt = null;
    const items = set?.items.filter(({ mode }) => mode === "prepare") ?? [];
    for (const { bundle } of cache.preparations())
      if (!items.some((item) => item.bundle === bundle)) cache.deletePreparation(bundle);
    return items.flatMap(({ bundle }) => {
      const wanted = set === null ? null : this.deps.wanted(bundle, set);
      const found = wanted === null ? null : this.lookAt(bundle, wanted, circumstances);
      return wanted === null || found === null || !isSameRequest(found, wanted) ? [] : [reported(found)];
    });
  }

  wakeIn(now: number): number | null {
    return this.wakeAt === null ? null : Math.max(10, this.wakeAt - now);
  }

  end(): void {
    this.over = true;
  }

  private lookAt(
    bundle: string,
    wanted: DesiredState,
    circumstances: { time: TrustedTime; versionMarksKnown: boolean; now: number },
  ): Preparation | null {
    const { cache, context, boot, record, isForged } = this.deps;
    const stored = cache.preparations().find((preparation) => preparation.bundle === bundle) ?? null;
    const { number, retired } = record();
    const decision = decidePreparation({
      ...circumstances,
      desired: wanted,
      bundleState: cache.bundleStates().find((state) => state.bundle === bundle) ?? null,
      versionMarks: cache.versionMarks().get(bundle) ?? null,
      maintenanceHold: null,
      record: { number, retired: retired === true },
      boot,
      pullRefusal: isForged(wanted.digest) ? { code: REFUSED_WITH, message: "forged" } : null,
      previous: stored === null ? null : { ...stored, ready: stored.code === null },
      basis: "as it was",
      isThrottled: this.underway !== null || this.restUntil > context.queue.now,
    });
    const until = "until" in decision && decision.until !== null ? decision.until - circumstances.now : null;
    if (until !== null) this.wakeAt = context.queue.now + until;
    if (this.restUntil > context.queue.now) this.wakeAt = Math.min(this.wakeAt ?? this.restUntil, this.restUntil);
    if (
      decision.do === "refuse" &&
      (stored === null || !isSameRequest(stored, wanted) || stored.code !== decision.code)
    )
      return this.keep(bundle, wanted, decision.code, circumstances.now);
    if (decision.do === "dry-run") this.rehearse(bundle, wanted, circumstances.now);
    return stored;
  }

  private rehearse(bundle: string, wanted: DesiredState, at: number): void {
    const { context, clusterOf, versions, onChange } = this.deps;
    this.underway = wanted.digest;
    context.queue.after(context.random.delay(3_000), () => {
      if (this.over) return;
      this.underway = null;
      this.restUntil = context.queue.now + REST_MS;
      const version = versions.get(wanted.digest);
      const isRefused = version === undefined || clusterOf(bundle).behaviourOf(version, wanted.values) === "refused";
      this.keep(bundle, wanted, isRefused ? "kube" : null, at);
      onChange();
    });
  }

  private keep(bundle: string, wanted: DesiredState, code: ErrorCode | null, at: number): Preparation {
    const { cache, context, site } = this.deps;
    const { digest, values, record, run } = wanted;
    const words = code ?? "ready";
    const prepared: Preparation = {
      bundle,
      digest,
      values,
      record,
      run,
      at,
      code,
      words,
      diff: null,
      basis: "as it was",
    };
    context.trace.note(`${site} prepared`, () => `${bundle} ${digest.slice(0, 6)} ${words}`);
    cache.transaction("prepare.keep", () => {
      cache.savePreparation(prepared);
      const event = { kind: "prepared", digest, words, ...(code !== null && { code }) } as const;
      cache.addEvents([eventOf(bundle, event, context.queue.now)]);
    });
    return prepared;
  }
}

function reported({ bundle, digest, values, record, code }: Preparation): Reported {
  return { bundle, digest: shortenDigest(digest), values, record, ...(code !== null && { code }) };
}
