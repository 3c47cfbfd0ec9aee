import { subcodeOf } from "../../../shared/errors.ts";
import { HttpClient } from "../../../shared/http/http-client.ts";
import { retryAfterOf } from "../../../shared/http/retry-after.ts";
import { repositoryOf } from "../../../shared/images/image-layout.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { SiteConnector } from "../../network/site-connector.ts";

/** A result is kept for as long as the kubelet's longest pause between two pulls. */
const VALID_MS = 300_000;

export type RegistryAnswer = "answers" | "limits" | "silent";

/**
 * Finds out whether a registry is unreachable or refuses a login. containerd 2 reports neither
 * after it has asked the agent. The probe sends no credentials, and reads no image.
 */
export class RegistryProbe {
  private readonly clock: Pick<Clock, "monotonic">;
  private readonly connector: SiteConnector;
  /** The key is the address of the registry. */
  private readonly results = new Map<string, { answer: RegistryAnswer | null; until: number }>();

  constructor(clock: Pick<Clock, "monotonic">, connector: SiteConnector) {
    this.clock = clock;
    this.connector = connector;
  }

  get hasProxy(): boolean {
    return this.connector.hasProxy;
  }

  /**
   * Returns the last result for the image's registry, or null before the first result. Starts a new
   * probe if one is due.
   */
  answerFor(image: string): RegistryAnswer | null {
    const origin = registryOf(image);
    const now = this.clock.monotonic();
    const result = this.results.get(origin) ?? { answer: null, until: now };
    if (result.until <= now) {
      this.results.set(origin, Object.assign(result, { until: now + VALID_MS }));
      void probe(origin, this.connector).then(({ answer, waitMs = 0 }) =>
        Object.assign(result, { answer, until: Math.max(result.until, this.clock.monotonic() + waitMs) }),
      );
    }
    return result.answer;
  }
}

/** Returns the address of an image's registry. */
function registryOf(image: string): string {
  const [, host = "docker.io"] = /^([^/]*[.:][^/]*|localhost)\//.exec(repositoryOf(image)) ?? [];
  return host === "docker.io" ? "https://registry-1.docker.io" : `https://${host}`;
}

async function probe(origin: string, connector: SiteConnector): Promise<{ answer: RegistryAnswer; waitMs?: number }> {
  const url = `${origin}/v2/`;
  let client: HttpClient | undefined;
  try {
    // The node does not leave out a proxy that fails, so neither does the probe.
    client = new HttpClient({ url, connector: connector.withoutFallback(), idleTimeoutMs: 20_000 });
    const response = await client.request({ method: "HEAD", url, maxBytes: 0, expects: [401, 403] });
    return { answer: response.status === 429 ? "limits" : "answers", waitMs: retryAfterOf(response).ms };
  } catch (error) {
    // An untrusted certificate counts as an answer, because the node may trust an authority that
    // the agent does not know.
    const isUntrusted = subcodeOf(error) === "untrusted";
    return { answer: isUntrusted ? "answers" : "silent" };
  } finally {
    client?.close();
  }
}
