import { AppError } from "../../shared/errors.ts";
import { HttpClient } from "../../shared/http/http-client.ts";
import type { Clock } from "../../shared/ports.ts";
import type { Way } from "../network/way.ts";

/** A result is kept for as long as the kubelet's longest pause between two pulls. */
const VALID_MS = 300_000;

/**
 * Distinguishes a registry that is unreachable from a registry that refuses a login. containerd 2
 * reports neither after it has asked the agent. The probe sends no credentials, and reads no
 * content.
 */
export class RegistryProbe {
  private readonly clock: Pick<Clock, "monotonic">;
  private readonly way: Way;
  /** The key is the host of the registry. */
  private readonly results = new Map<string, { isReachable: boolean | null; until: number }>();

  constructor(clock: Pick<Clock, "monotonic">, way: Way) {
    this.clock = clock;
    this.way = way;
  }

  /**
   * Returns the last result for the image's registry, or null before the first result. Starts a new
   * probe if one is due.
   */
  isReachable(image: string): boolean | null {
    const [, host = "docker.io"] = /^([^/]*[.:][^/]*|localhost)\//.exec(image) ?? [];
    const now = this.clock.monotonic();
    const result = this.results.get(host) ?? { isReachable: null, until: now };
    if (result.until <= now) {
      this.results.set(host, Object.assign(result, { until: now + VALID_MS }));
      void answers(host, this.way).then((isReachable) => Object.assign(result, { isReachable }));
    }
    return result.isReachable;
  }
}

async function answers(host: string, way: Way): Promise<boolean> {
  const url = `https://${host === "docker.io" ? "registry-1.docker.io" : host}/v2/`;
  let client: HttpClient | undefined;
  try {
    // The node does not leave out a proxy that fails, so neither does the probe.
    client = new HttpClient({ url, way: way.exactly(way.settings), idleTimeoutMs: 20_000 });
    await client.request({ method: "HEAD", url, maxBytes: 0, expects: [401, 403] });
    return true;
  } catch (error) {
    // An untrusted certificate counts as an answer, because the node may trust an authority that
    // the agent does not know.
    return error instanceof AppError && error.message.includes("certificate is not trusted");
  } finally {
    client?.close();
  }
}
