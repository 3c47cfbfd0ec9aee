import type { Socket } from "node:net";

export interface Race {
  /** An attempt has this much time alone. Then the next one starts, and both go on. */
  headStartMs: number;
  signal: AbortSignal | undefined;
  /** Returns true for an error after which no other attempt may be used. */
  isFinal?(error: unknown): boolean;
  /** Chooses the error to throw if all attempts fail. `errors` has the order of the attempts. */
  failure(errors: readonly unknown[]): unknown;
}

/**
 * Returns the first connection that opens, and ends the other attempts (RFC 8305). Node's own
 * `autoSelectFamily` abandons an attempt when it starts the next, which fails on a slow line.
 */
export function firstToConnect<T extends { socket: Socket }>(
  attempts: readonly ((signal: AbortSignal) => Promise<T>)[],
  { headStartMs, signal, isFinal, failure }: Race,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const ended = new AbortController();
  const waiting = attempts.entries();
  const errors: unknown[] = [];
  let failures = 0;
  let timer: NodeJS.Timeout | undefined;

  function end(): void {
    clearTimeout(timer);
    signal?.removeEventListener("abort", onAbort);
    ended.abort();
  }
  function fail(error: unknown): void {
    reject(error);
    end();
  }
  function onAbort(): void {
    fail(signal?.reason);
  }
  function onOpen(connection: T): void {
    if (ended.signal.aborted) connection.socket.destroy();
    resolve(connection);
    end();
  }
  function startNext(): void {
    clearTimeout(timer);
    const next = waiting.next();
    if (next.done === true || ended.signal.aborted) return;
    const [index, attempt] = next.value;
    timer = setTimeout(startNext, headStartMs);
    attempt(ended.signal).then(onOpen, (error: unknown) => {
      errors[index] = error;
      failures += 1;
      if (isFinal?.(error) === true) fail(error);
      else if (failures === attempts.length) fail(failure(errors));
      else startNext();
    });
  }

  signal?.addEventListener("abort", onAbort);
  if (signal?.aborted === true) onAbort();
  startNext();
  return promise;
}
