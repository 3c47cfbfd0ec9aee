import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import { isBuiltInGroup } from "../../shared/kubernetes/built-in-groups.ts";
import type { Clock, Random } from "../../shared/ports.ts";
import { type Kube, KubeError } from "./kube.ts";

/**
 * Requests pause after this many consecutive failures. It equals the number of parallel requests,
 * so that one bad object does not cause a pause.
 */
const FAILURES_TO_OPEN = 8;
const PAUSE: Backoff = { firstMs: 500, maxMs: 30_000, jitter: "half" };

interface BreakerDeps {
  clock: Clock;
  random: Random;
}

/**
 * Pauses requests while the API server is overloaded or unreachable. Each pause is longer than the
 * last, and never shorter than the server's Retry-After. During a pause, requests fail with the
 * server's last error. Then one request tests whether the server answers again.
 *
 * An added API group pauses on its own, because the API server answers 503 for it while the server
 * behind its APIService is down.
 *
 * Watches are exempt, because they have their own backoff. So are logs, which come from a kubelet
 * whose failures say nothing about the API server.
 */
export function withCircuitBreaker<K extends Kube>(kube: K, deps: BreakerDeps): K {
  const breakers = new Map<string, Breaker>();
  const guarded = async <T>({ apiVersion }: { apiVersion: string }, send: () => Promise<T>): Promise<T> => {
    const [group = ""] = apiVersion.split("/");
    const breaker = breakers.getOrInsertComputed(isBuiltInGroup(group) ? "" : group, () => new Breaker(deps));
    breaker.throwIfOpen();
    try {
      const answer = await send();
      breaker.recordAnswer();
      return answer;
    } catch (error) {
      if (error instanceof KubeError && isServerTrouble(error)) breaker.recordFailure(error);
      else breaker.recordAnswer();
      throw error;
    }
  };
  const methods: Omit<Kube, "watch" | "readLog"> = {
    apply: (object, options) => guarded(object, () => kube.apply(object, options)),
    get: (ref) => guarded(ref, () => kube.get(ref)),
    remove: (ref, options) => guarded(ref, () => kube.remove(ref, options)),
    setManagedFields: (of, ownership) => guarded(of, () => kube.setManagedFields(of, ownership)),
    servedVersion: (kind) => guarded(kind, () => kube.servedVersion(kind)),
    list: (kind, options) => guarded(kind, () => kube.list(kind, options)),
  };
  return Object.assign(Object.create(kube) as K, methods);
}

/**
 * A 500 does not count, because it may concern only one object whose webhook is down or whose
 * manifest is wrong.
 */
function isServerTrouble({ errorClass, status }: KubeError): boolean {
  if (errorClass === "unreachable" || errorClass === "throttled") return true;
  return errorClass === "server" && [502, 503, 504].includes(status);
}

class Breaker {
  private readonly deps: BreakerDeps;
  private failures = 0;
  private pauses = 0;
  private openUntil = 0;
  private isProbing = false;
  private lastError: KubeError | undefined;

  constructor(deps: BreakerDeps) {
    this.deps = deps;
  }

  throwIfOpen(): void {
    if (this.failures < FAILURES_TO_OPEN || this.lastError === undefined) return;
    const remainingMs = this.openUntil - this.deps.clock.monotonic();
    if (remainingMs <= 0 && !this.isProbing) {
      this.isProbing = true;
      return;
    }
    const { errorClass, message, status, reason, where } = this.lastError;
    const retryAfter = Math.max(remainingMs, PAUSE.firstMs) / 1000;
    throw new KubeError(errorClass, message, { status, reason, retryAfter, ...(where !== undefined && { where }) });
  }

  recordAnswer(): void {
    this.failures = 0;
    this.pauses = 0;
    this.isProbing = false;
  }

  recordFailure(error: KubeError): void {
    this.failures += 1;
    this.isProbing = false;
    this.lastError = error;
    const now = this.deps.clock.monotonic();
    // Requests that were sent together fail together, and count once.
    if (this.failures < FAILURES_TO_OPEN || now < this.openUntil) return;
    this.pauses += 1;
    const jittered = backoffMs(PAUSE, this.pauses, this.deps.random());
    this.openUntil = now + Math.max(jittered, (error.retryAfter ?? 0) * 1000);
  }
}
