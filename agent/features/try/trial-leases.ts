import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { FIELD_MANAGER, type KubeObject, type ObjectRef, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import {
  ANSWER_LEASE,
  contentOfLease,
  LEASE_KIND,
  requestLease,
  TRIAL_MARK,
  type TrialAnswer,
  trialAnswer,
  trialLease,
  trialRequest,
} from "../../../shared/kubernetes/trial-leases.ts";
import { KindWatch, type WatchDeps } from "../../observe/kind-watch.ts";
import { oneLine } from "../hold/hold-files.ts";

/** A Lease that asks for more time still expires after this time. */
export const MAX_LEASE_SECONDS = 300;
const MAX_HOLDER_LENGTH = 60;

export interface LeaseRequest {
  id: string;
  /** This is empty once the holder has released the Lease. */
  holder: string;
  objects: readonly ObjectRef[];
  /** The resource version of the Lease. */
  renewal: string;
  /** A monotonic time in ms. */
  expiresAt: number;
}

/** Watches the requests for trials, and reads and writes the agent's answer. */
export class TrialLeases {
  private readonly deps: WatchDeps & { onChange(): void };
  /** The key is the name of the Lease. */
  private readonly requests = new Map<string, LeaseRequest>();
  private watch: KindWatch | null = null;
  /** What the cluster has, as far as the agent knows. */
  private published: TrialAnswer | null = null;
  hasListed = false;

  constructor(deps: TrialLeases["deps"]) {
    this.deps = deps;
  }

  requestFor(bundle: string): LeaseRequest | undefined {
    return this.requests.get(requestLease(bundle).name);
  }

  async readAnswer(): Promise<TrialAnswer | null> {
    this.published = contentOfLease(await this.deps.kube.get(ANSWER_LEASE), trialAnswer);
    return this.published;
  }

  /** A site that has never been a test site writes nothing. */
  async publish(answer: TrialAnswer): Promise<void> {
    if (this.published === null ? !answer.isLab : equalJson(answer, this.published)) return;
    const options = { manager: FIELD_MANAGER, force: true, dryRun: false };
    await this.deps.kube.apply(trialLease(ANSWER_LEASE, answer), options);
    this.published = answer;
  }

  start(): void {
    const { onChange } = this.deps;
    let listed = new Map<string, KubeObject>();
    this.watch ??= new KindWatch(LEASE_KIND, { namespace: ANSWER_LEASE.namespace, labels: TRIAL_MARK }, this.deps, {
      onListing: () => {
        listed = new Map();
      },
      onListed: (lease) => listed.set(lease.metadata.name, lease),
      onSynced: () => {
        for (const name of new Set([ANSWER_LEASE.name, ...this.requests.keys(), ...listed.keys()]))
          this.note(name, listed.get(name) ?? null);
        this.hasListed = true;
        onChange();
      },
      onChange: (type, lease) => {
        this.note(lease.metadata.name, type === "deleted" ? null : lease);
        onChange();
      },
      onVisibilityChange: () => {},
      onForbidden: () => false,
    });
  }

  stop(): void {
    this.watch?.stop();
    this.watch = null;
    this.requests.clear();
    this.hasListed = false;
  }

  /** The time of a Lease counts from when the agent sees a renewal, so no two clocks must agree. */
  private note(name: string, lease: KubeObject | null): void {
    if (name === ANSWER_LEASE.name) {
      this.published = contentOfLease(lease, trialAnswer);
      return;
    }
    const content = contentOfLease(lease, trialRequest);
    if (lease === null || content === null) {
      this.requests.delete(name);
      return;
    }
    const renewal = String(lease.metadata["resourceVersion"]);
    if (this.requests.get(name)?.renewal === renewal) return;
    const { holderIdentity, leaseDurationSeconds } = objectAt(lease, "spec");
    const seconds = Math.min(Number(leaseDurationSeconds ?? MAX_LEASE_SECONDS), MAX_LEASE_SECONDS);
    const holder = oneLine(String(holderIdentity ?? ""))
      .slice(0, MAX_HOLDER_LENGTH)
      .toWellFormed();
    this.requests.set(name, { ...content, holder, renewal, expiresAt: this.deps.clock.monotonic() + seconds * 1000 });
  }
}
