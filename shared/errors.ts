/**
 * Defines `AppError`, the class of every error that a person or program can act on. Its `code` is
 * stable and meant for programs, and its message is for people. The design follows benbjohnson/wtf
 * `error.go` and sigstore-js `verify/src/error.ts`.
 */

/** These codes mean that the content itself is wrong, so a retry does not help. */
export const REFUSAL_CODES = [
  "too-large", // a document, file or packet above its limit
  "malformed", // not in the expected format: invalid JSON, base64 or framing
  "schema", // a key is missing, unknown or of the wrong type
  "unsupported", // valid, but not supported by this version
  "signature", // the signature does not match these bytes
  "threshold", // too few distinct trusted keys signed
  "key", // the type or size of the key is not accepted
  "root-chain", // the root does not follow from the accepted one
  "fleet", // a document of another fleet
  "undelegated", // the root delegates no bundle of this name
  "scope", // the bundle's scope does not include the site
  "rushed", // the signed minimum time between versions (`after`) has not passed
  "rollback", // older than the committed version, without permission to go back
  "floor", // below the minimum version that the owners set
  "equivocation", // two contents with the same version order
  "claimed", // another bundle of the site owns this object
  "requires", // a required bundle is missing or too old
  "future", // created later than the synchronised clock
  "digest", // the bytes do not have the signed hash or size
  "privilege", // the delegation does not allow this namespace, kind or pod setting
  "image", // the image has no digest, or one that the bundle does not list
  "record", // the site record is for another site, or older than the accepted one
  "assignment", // the assignment is outdated, expired or for another site
  "sender", // the sender is unknown or not allowed to send this
  "variable", // a ${NAME} is not declared, or its value is not allowed
  "policy", // a check of the bundle (`checks`) fails
  "patch", // the overlay cannot be applied
] as const;

/** These codes mean that something other than the content failed, so a retry may help. */
export const FAILURE_CODES = [
  "unreachable", // no connection, an interrupted one, or a timeout
  "not-found", // the server does not have the requested item
  "kube", // an error of the Kubernetes API, see KubeError
  "unhealthy", // applied, but not healthy before the deadline
  "storage", // the local database or disk
  "config", // the program's own configuration
  "usage", // wrong usage of a command
  "busy", // another process is using the file or database
  "fenced", // another hub has taken over, so this hub may not write
  "internal", // a bug
] as const;

export type RefusalCode = (typeof REFUSAL_CODES)[number];
export type FailureCode = (typeof FAILURE_CODES)[number];
export type ErrorCode = RefusalCode | FailureCode;
export const ERROR_CODES = [...REFUSAL_CODES, ...FAILURE_CODES] as const;

/** Tells apart errors of one code that the program treats differently. People never see it. */
export type ErrorSubcode =
  "access-denied" | "stalled" | "no-tls" | "untrusted" | "unknown-key" | "no-object" | "quotes-input";

export interface ErrorDetails {
  /** The location of the problem, such as `rollouts/pos.yaml:7` or `bundle.json /scope/0/sites`. */
  where?: string | undefined;
  /** Tells the user how to solve the problem, as an instruction. */
  fix?: string | undefined;
  subcode?: ErrorSubcode | undefined;
  cause?: unknown;
  /** The individual errors, if this error summarises several. */
  errors?: readonly AppError[];
}

export class AppError extends Error {
  readonly code: ErrorCode;
  readonly where: string | undefined;
  readonly fix: string | undefined;
  /** An error that wraps another one keeps the subcode of its cause. */
  readonly subcode: ErrorSubcode | undefined;
  readonly errors: readonly AppError[];

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.name = "AppError";
    this.code = code;
    this.where = details.where;
    this.fix = details.fix;
    this.subcode = details.subcode ?? subcodeOf(details.cause);
    this.errors = details.errors ?? [];
  }
}

export function subcodeOf(error: unknown): ErrorSubcode | undefined {
  return error instanceof AppError ? error.subcode : undefined;
}

const refusalCodes: ReadonlySet<string> = new Set(REFUSAL_CODES);

/** Whether the content itself is wrong, so that trying again does not help. */
export function isRefusal(error: unknown): error is AppError & { code: RefusalCode } {
  return error instanceof AppError && refusalCodes.has(error.code);
}

/** Flattens an error that summarises several into the individual errors. */
export function allErrorsIn(error: unknown): unknown[] {
  if (error instanceof AggregateError) return error.errors.flatMap(allErrorsIn);
  return error instanceof AppError && error.errors.length > 0 ? [...error.errors] : [error];
}

/** Accepts any thrown value, not only an `Error`. */
export function messageOf(error: unknown): string {
  // Node gives no message to the error of a connection that has failed at several addresses.
  if (error instanceof AggregateError && error.message === "") return error.errors.map(messageOf).join("; ");
  return error instanceof Error ? error.message : String(error);
}

/** Formats an error on one line, as `code: message (where); fix`. */
export function formatError(error: unknown): string {
  if (!(error instanceof AppError)) return `internal: ${messageOf(error)}`;
  const where = error.where === undefined ? "" : ` (${error.where})`;
  const fix = error.fix === undefined ? "" : `; ${error.fix}`;
  return `${error.code}: ${error.message}${where}${fix}`;
}

/** Makes the compiler check that a switch handles all variants. */
export function assertNever(value: never): never {
  throw new AppError("internal", `unexpected variant ${JSON.stringify(value)}`);
}
