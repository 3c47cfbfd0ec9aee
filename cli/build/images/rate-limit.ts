import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "../../../shared/errors.ts";
import type { HttpResponse } from "../../../shared/http/http-client.ts";
import { retryAfterMs } from "../../../shared/http/retry-after.ts";

/** A command fails rather than wait longer than this for one answer. */
const MAX_WAIT_MS = 120_000;
const MAX_RETRIES = 3;
const FIRST_WAIT_MS = 1_000;

type Answer = Pick<HttpResponse, "status" | "headers">;

/** Repeats the requests that one registry or token service refuses because it gets too many. */
export class RateLimit {
  readonly #host: string;
  readonly #wait: (ms: number) => Promise<unknown>;
  /**
   * Refused requests are repeated one after the other, or they would hit the limit together again.
   * Once one of them has given up, all later ones fail with the same error.
   */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(host: string, wait: (ms: number) => Promise<unknown> = sleep) {
    this.#host = host;
    this.#wait = wait;
  }

  /** Throws `unreachable` if the limit lasts. */
  async send<T extends Answer>(request: () => Promise<T>): Promise<T> {
    await this.#queue;
    const first = await request();
    if (!asksToWait(first)) return first;
    const refusedAt = performance.now();
    const turn = this.#queue.then(() => this.#repeat(request, first, performance.now() - refusedAt));
    this.#queue = turn;
    return await turn;
  }

  async #repeat<T extends Answer>(request: () => Promise<T>, first: T, queuedMs: number): Promise<T> {
    let answer = first;
    for (let retries = 0, totalMs = 0; asksToWait(answer); retries += 1) {
      const waitMs = requestedMs(answer) || FIRST_WAIT_MS * 2 ** retries;
      totalMs += waitMs;
      if (retries === MAX_RETRIES || totalMs > MAX_WAIT_MS) throw limitError(this.#host, answer);
      await this.#wait(Math.ceil(Math.max(0, waitMs - (retries === 0 ? queuedMs : 0))));
      answer = await request();
    }
    return answer;
  }
}

function asksToWait({ status, headers }: Answer): boolean {
  return status === 429 || (status === 503 && headers["retry-after"] !== undefined);
}

function requestedMs({ headers }: Answer): number {
  return retryAfterMs(headers["retry-after"], Date.parse(headers.date ?? ""));
}

function limitError(host: string, answer: Answer): AppError {
  const seconds = Math.ceil(requestedMs(answer) / 1000);
  const problem = answer.status === 429 ? "limits the rate of requests" : "is not available";
  return new AppError("unreachable", `${host} ${problem} (HTTP ${answer.status})`, {
    fix: seconds === 0 ? "run the command again later" : `wait at least ${seconds} s, and run the command again`,
  });
}
