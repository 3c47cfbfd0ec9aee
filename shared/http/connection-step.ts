/** The steps that open a connection, in their order. */
export type ConnectionStep = "DNS" | "TCP" | "proxy" | "TLS";

export interface StepOptions {
  /** The time limit for each step, in milliseconds. */
  silenceMs: number;
  /** Ends the attempt. It has no effect on a connection that is already open. */
  signal?: AbortSignal | undefined;
  /** This is called after each successful step, with its result in words. */
  onStep?: ((step: ConnectionStep, result: string) => void) | undefined;
}

/** Waits for `result`. Rejects when the time is over, or when the signal aborts. */
export function inTime<T>(result: Promise<T>, { silenceMs, signal }: StepOptions, late: () => Error): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const timer = setTimeout(() => reject(late()), silenceMs);
  const abort = (): void => reject(signal?.reason);
  signal?.addEventListener("abort", abort);
  if (signal?.aborted === true) abort();
  result.then(resolve, reject);
  return promise.finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  });
}

/** Waits for an event of a socket or a request, and destroys it if the event does not come. */
export async function eventInTime<T = void>(
  source: NodeJS.EventEmitter & { destroy(): unknown },
  event: string,
  options: StepOptions,
  late: () => Error,
): Promise<T> {
  // The listener for errors is never removed, because an error without one would end the process.
  const result = new Promise<T>((resolve, reject) => {
    source.once(event, resolve).on("error", reject);
    source.once("close", () => reject(new Error("the connection was closed")));
  });
  try {
    return await inTime(result, options, late);
  } catch (error) {
    source.destroy();
    throw error;
  }
}
