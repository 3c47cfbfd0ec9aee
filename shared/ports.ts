/**
 * Interfaces to the environment. Only the code that connects a program's parts uses them. Pure
 * functions receive values such as `now` instead.
 */

export interface Clock {
  /** Milliseconds since 1970. */
  now(): number;
  /** Milliseconds since an arbitrary start. The value never decreases. */
  monotonic(): number;
  /** Calls `run` once after `ms`, unless the returned function cancels it. */
  after(ms: number, run: () => void): () => void;
}

/** Returns a number that is uniformly distributed in [0, 1). */
export type Random = () => number;

/** A logger with the same method signatures as pino. */
export interface Log {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/**
 * A hook that is called before, during and after each side effect, such as a transaction or a
 * request. The fault tests kill the process at these points. Production code passes `noJournal`.
 */
export type Journal = (effect: string, place: "before" | "between" | "after") => void;

export const noJournal: Journal = () => {};

/** The exact bytes of a document with its detached signatures by key name, not verified yet. */
export interface SignedDocument {
  body: Uint8Array;
  signatures: ReadonlyMap<string, string>;
}
