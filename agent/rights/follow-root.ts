import type { RootDocument } from "../../shared/contract/documents/root.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { formatError } from "../../shared/errors.ts";
import { whyDeletionHangs } from "../../shared/kubernetes/hanging-namespace.ts";
import { type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { type Kube, KubeError, type KubeErrorClass, type Rights } from "../kube/kube.ts";
import { delegationsFor } from "./delegations-for.ts";
import { rbacToFollow } from "./rbac-rules.ts";

const RETRY_MS = 60_000;
const OPTIONS = { manager: "skerry-install", force: true, dryRun: false };
const ESCALATE = { group: "rbac.authorization.k8s.io", resource: "clusterroles", verb: "escalate" };
/** This name stands for the rights that apply in the whole cluster. */
const CLUSTER = "";
/** These errors say nothing about the rights, and the bundles report them anyway. */
const NO_ANSWER: ReadonlySet<KubeErrorClass> = new Set(["unreachable", "throttled", "expired", "server"]);

interface RootFollowerDeps {
  kube: Pick<Kube, "apply" | "get"> & Rights;
  clock: Pick<Clock, "monotonic">;
  log: Log;
}

/**
 * Has the namespaces of the versions that the site runs or is about to run. If a bundle is not
 * healthy, somebody may have deleted its namespace, and with it the agent's Role.
 */
export type UsedNamespaces = ReadonlyMap<string, "healthy" | "not healthy">;

/** With `fixed`, the installer has not allowed the agent to grant itself rights. */
type Outcome = { is: "granted" | "fixed" | "no namespace" | "unanswered" } | { is: "refused"; cause: string };

interface Attempt {
  /** The objects that were wanted, as JSON. */
  wanted: string;
  /** The monotonic time in ms. */
  at: number;
  outcome: Outcome;
}

/**
 * Gives the agent the permissions that the root and the site record ask for, if the installer has
 * allowed the agent to do that. Each namespace succeeds or fails on its own.
 */
export class RootFollower {
  private readonly deps: RootFollowerDeps;
  /** The key is the namespace. */
  private readonly attempts = new Map<string, Attempt>();

  constructor(deps: RootFollowerDeps) {
    this.deps = deps;
  }

  /** Call this before each cycle. It sends no request unless something is new or has failed. */
  async follow(root: RootDocument, { bundles }: Pick<SiteRecord, "bundles">, used: UsedNamespaces): Promise<void> {
    const { kube, clock, log } = this.deps;
    const all = Map.groupBy(rbacToFollow(delegationsFor(root, bundles)).objects, namespaceOf);
    for (const namespace of this.attempts.keys()) if (!all.has(namespace)) this.attempts.delete(namespace);
    let mayGrant: Promise<boolean> | undefined;
    for (const [namespace, rights] of all) {
      // A Role needs its namespace. But one that no version uses may have been pruned on purpose.
      const objects = rights.filter(({ kind }) => kind !== "Namespace" || used.has(namespace));
      const wanted = JSON.stringify(objects);
      if (!this.isDue(namespace, wanted, used)) continue;
      mayGrant ??= kube.mayI(ESCALATE);
      const outcome = await this.grant(objects, mayGrant).catch((error: unknown) =>
        this.outcomeOf(error, namespace, used),
      );
      if (outcome.is === "refused")
        log.warn({ words: outcome.cause }, "cannot apply the rights that the root asks for");
      this.attempts.set(namespace, { wanted, at: clock.monotonic(), outcome });
    }
  }

  /** Returns why the agent lacks rights that it needs in these namespaces, or null. */
  refusalIn(namespaces: readonly string[]): string | null {
    for (const namespace of [...namespaces, CLUSTER]) {
      const outcome = this.attempts.get(namespace)?.outcome;
      if (outcome?.is === "refused") return outcome.cause;
    }
    return null;
  }

  /** Returns the time in ms after which `follow` must be called again, or null. */
  wakeIn(): number | null {
    return this.attempts.values().some(hasFailed) ? RETRY_MS : null;
  }

  private isDue(namespace: string, wanted: string, used: UsedNamespaces): boolean {
    const last = this.attempts.get(namespace);
    if (last?.wanted !== wanted) return true;
    const { is } = last.outcome;
    const mayBeMissing = is === "granted" ? used.get(namespace) === "not healthy" : is !== "fixed";
    return mayBeMissing && this.deps.clock.monotonic() - last.at >= RETRY_MS;
  }

  private async grant(objects: readonly KubeObject[], mayGrant: Promise<boolean>): Promise<Outcome> {
    if (!(await mayGrant)) return { is: "fixed" };
    for (const object of objects) await this.deps.kube.apply(object, OPTIONS);
    return { is: "granted" };
  }

  private async outcomeOf(error: unknown, namespace: string, used: UsedNamespaces): Promise<Outcome> {
    if (!(error instanceof KubeError) || NO_ANSWER.has(error.errorClass)) return { is: "unanswered" };
    const isGone = error.errorClass === "missing-namespace" || error.errorClass === "terminating";
    if (isGone && !used.has(namespace)) return { is: "no namespace" };
    const place = namespace === CLUSTER ? "the cluster" : `the namespace ${namespace}`;
    const cause = (isGone ? await this.whyHanging(namespace) : null) ?? formatError(error);
    return { is: "refused", cause: `the agent cannot grant itself its rights in ${place}: ${cause}` };
  }

  private async whyHanging(name: string): Promise<string | null> {
    const namespace = await this.deps.kube
      .get({ apiVersion: "v1", kind: "Namespace", namespace: "", name })
      .catch(() => null);
    const cause = namespace && whyDeletionHangs(namespace);
    return cause && `Kubernetes cannot finish its deletion: ${cause}`;
  }
}

function namespaceOf(object: KubeObject): string {
  return object.kind === "Namespace" ? object.metadata.name : refOf(object).namespace;
}

function hasFailed({ outcome }: Attempt): boolean {
  return outcome.is === "refused" || outcome.is === "unanswered";
}
