import { HttpClient, type HttpClientOptions, readBody } from "../../shared/http/http-client.ts";
import { retryAfterMs } from "../../shared/http/retry-after.ts";
import type { Clock } from "../../shared/ports.ts";
import { ServerRefusal } from "./server-refusal.ts";

const IDLE_TIMEOUT_MS = 30_000;
const RESPONSE_MAX_BYTES = 256 * 1024;
/**
 * The body of these responses explains the refusal, so they are not treated as connection errors.
 */
const EXPLAINED = [301, 302, 303, 307, 308, 401, 403];

export interface JsonClientOptions extends Pick<HttpClientOptions, "url" | "authorization" | "ca" | "proxy"> {
  clock: Pick<Clock, "now">;
  /** The advice to give if the server refuses a request. */
  fix: string;
}

/** Posts JSON to one server. */
export class JsonClient {
  readonly #http: HttpClient;
  readonly #options: JsonClientOptions;

  constructor(options: JsonClientOptions) {
    this.#options = options;
    this.#http = new HttpClient({ ...options, idleTimeoutMs: IDLE_TIMEOUT_MS });
  }

  /**
   * Returns the body of a 2xx response, and throws `ServerRefusal` for any other status. `name`
   * replaces the URL in messages, if the URL itself is a secret.
   */
  async post(url: string, body: string, headers: Readonly<Record<string, string>> = {}, name = url): Promise<string> {
    const answer = await this.#http.request({
      method: "POST",
      url,
      headers: {
        "content-type": "application/json",
        accept: "application/json",
        "user-agent": "skerry-hub",
        ...headers,
      },
      body: Buffer.from(body),
      maxBytes: RESPONSE_MAX_BYTES,
      expects: EXPLAINED,
      bodyIsOptional: true,
    });
    // Only the status counts. A truncated body must not cause the same message to be sent again.
    const text = await readBody(answer).then(
      (bytes) => Buffer.from(bytes).toString("utf8"),
      () => "",
    );
    if (answer.status >= 200 && answer.status < 300) return text;
    const { clock, fix } = this.#options;
    const waitMs = retryAfterMs(answer.headers["retry-after"], clock.now());
    throw new ServerRefusal(answer.status, text, { where: name, fix, retryAfterMs: waitMs });
  }

  close(): void {
    this.#http.close();
  }
}
