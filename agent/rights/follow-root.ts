import type { RootDocument } from "../../shared/documents/root.ts";
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { Kube, Rights } from "../kube/kube.ts";
import { delegationsFor } from "./delegations-for.ts";
import { rbacToFollow } from "./rbac-rules.ts";

const RETRY_MS = 60_000;
const OPTIONS = { manager: "skerry-install", force: true, dryRun: false };

interface RootFollowerDeps {
  kube: Kube & Rights;
  clock: Clock;
  log: Log;
}

/**
 * Gives the agent the permissions that a new root or site record asks for, if the installer has
 * allowed the agent to do that.
 */
export class RootFollower {
  private readonly deps: RootFollowerDeps;
  private cancelRetry = () => {};
  /**
   * The applies run one after the other, so that the permissions of an older root never replace
   * those of a newer root.
   */
  private lastApply: Promise<void> = Promise.resolve();
  private calls = 0;

  constructor(deps: RootFollowerDeps) {
    this.deps = deps;
  }

  follow(root: RootDocument, record: Pick<SiteRecord, "bundles">): void {
    this.stop();
    const call = this.calls;
    const isNewest = () => call === this.calls;
    this.lastApply = this.lastApply
      .then(() => (isNewest() ? this.apply(root, record) : undefined))
      .catch((error: unknown) => {
        if (!isNewest()) return;
        this.deps.log.warn(
          { words: formatError(error) },
          "cannot apply the rights that the root asks for; trying again",
        );
        this.cancelRetry = this.deps.clock.after(RETRY_MS, () => this.follow(root, record));
      });
  }

  stop(): void {
    this.calls += 1;
    this.cancelRetry();
  }

  private async apply(root: RootDocument, { bundles }: Pick<SiteRecord, "bundles">): Promise<void> {
    const { kube, log } = this.deps;
    const escalate = { group: "rbac.authorization.k8s.io", resource: "clusterroles", verb: "escalate" };
    if (!(await kube.mayI(escalate))) return;
    // A namespace that hangs in Terminating refuses its Role, but the other namespaces need theirs.
    const failures: unknown[] = [];
    for (const object of rbacToFollow(delegationsFor(root, bundles)).objects) {
      await kube.apply(object, OPTIONS).catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
    log.info({ root: root.number }, "applied the rights that the root asks for");
  }
}
