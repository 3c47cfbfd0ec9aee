import { setTimeout as sleep } from "node:timers/promises";
import { AppError, messageOf } from "../../shared/errors.ts";
import { HttpClient, type HttpClientOptions } from "../../shared/http/http-client.ts";

/** A login belongs to one address, so a slightly faster address must not replace an earlier one. */
const PREFERENCE_MS = 1_000;
const ANSWER_MAX_BYTES = 64 * 1024;

/**
 * Chooses the first of the root's addresses at which a web server answers, and prefers a hub that
 * is ready. A root does not say which of its addresses are MQTT clusters, so these requests carry
 * no token.
 */
export async function findHub<T extends { server: HttpClientOptions }>(
  candidates: readonly T[],
  signal: AbortSignal,
): Promise<T> {
  const [only] = candidates;
  if (only !== undefined && candidates.length === 1) return only;
  signal.throwIfAborted();
  const probes = candidates.map((candidate) => ({ candidate, http: new HttpClient(candidate.server) }));
  const ended = new AbortController();
  const close = () => {
    ended.abort();
    for (const { http } of probes) http.close();
  };
  signal.addEventListener("abort", close);
  const answers = probes.map(async ({ candidate, http }) => {
    const url = `${candidate.server.url}/readyz`;
    const { status } = await http.request({ url, maxBytes: ANSWER_MAX_BYTES, expects: [401, 403] });
    // After a failover, a former leader or a load balancer without a hub may still answer.
    if (status >= 500) await sleep(2 * PREFERENCE_MS, null, { signal: ended.signal });
    return candidate;
  });
  try {
    const fastest = await Promise.any(answers).catch(({ errors }: AggregateError) => {
      const reasons = candidates.map(({ server }, index) => `${server.url} (${messageOf(errors[index])})`);
      throw new AppError("unreachable", `cannot reach the hub at any address in the root: ${reasons.join(", ")}`, {
        fix: "check that the hub runs, or set --hub or SKERRY_HUB to its address",
      });
    });
    const late = sleep(PREFERENCE_MS, null, { ref: false });
    for (const answer of answers) {
      const found = await Promise.race([answer, late]).catch(() => null);
      if (found !== null) return found;
    }
    return fastest;
  } finally {
    close();
  }
}
