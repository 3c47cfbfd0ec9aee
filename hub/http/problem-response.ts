import type { Problem, ProblemCode } from "../../shared/contract/api/verb.ts";
import { AppError } from "../../shared/errors.ts";
import type { JoinRefusal } from "../joins/join-refusal.ts";

const STATUS = {
  "bad-request": [400, "Bad Request"],
  unauthorized: [401, "Unauthorized"],
  forbidden: [403, "Forbidden"],
  "not-found": [404, "Not Found"],
  conflict: [409, "Conflict"],
  "too-large": [413, "Content Too Large"],
  misdirected: [421, "Misdirected Request"],
  internal: [500, "Internal Server Error"],
  busy: [503, "Service Unavailable"],
  unavailable: [503, "Service Unavailable"],
} as const satisfies Record<ProblemCode, readonly [number, string]>;

/** Builds an error response according to RFC 9457. */
export function problemResponse(code: ProblemCode, detail: string, more: Pick<Problem, "fix" | "run"> = {}): Response {
  const [status, title] = STATUS[code];
  const response = toResponse({ type: "about:blank", title, status, code, detail, ...more });
  if (code === "unauthorized") response.headers.set("www-authenticate", "Bearer");
  return response;
}

const JOIN_STATUS = {
  "unknown-token": [401, "Unauthorized"],
  revoked: [403, "Forbidden"],
  expired: [403, "Forbidden"],
  "limit-reached": [403, "Forbidden"],
  "other-fleet": [409, "Conflict"],
  "other-site": [409, "Conflict"],
  "unknown-root": [409, "Conflict"],
  "other-keys": [409, "Conflict"],
  retired: [410, "Gone"],
  "too-many": [429, "Too Many Requests"],
} as const satisfies Record<JoinRefusal["code"], readonly [number, string]>;

/** Only the routes for joining machines answer with these codes. */
export function joinRefusalResponse({ code, detail, fix }: JoinRefusal): Response {
  const [status, title] = JOIN_STATUS[code];
  return toResponse({ type: "about:blank", title, status, code, detail, fix });
}

function toResponse(
  body: Pick<Problem, "type" | "title" | "status" | "detail" | "fix" | "run"> & { code: string },
): Response {
  const headers = { "content-type": "application/problem+json", "cache-control": "no-store" };
  return new Response(JSON.stringify(body), { status: body.status, headers });
}

/** Unexpected errors become `internal`, and their details appear only in the log. */
export function problemFromError(error: unknown): Response {
  const code = error instanceof AppError ? PROBLEM_BY_CODE[error.code] : undefined;
  if (!(error instanceof AppError) || code === undefined) {
    return problemResponse("internal", "internal error of the hub", { fix: "see the hub's log" });
  }
  // The detail omits the code and the fix, because clients print those themselves.
  const { message, where, fix } = error;
  return problemResponse(
    code,
    where === undefined ? message : `${message} (${where})`,
    fix === undefined ? {} : { fix },
  );
}

const PROBLEM_BY_CODE: Partial<Record<AppError["code"], ProblemCode>> = {
  schema: "bad-request",
  malformed: "bad-request",
  signature: "bad-request",
  sender: "forbidden",
  "too-large": "too-large",
  "not-found": "not-found",
  storage: "unavailable",
  busy: "unavailable",
  fenced: "unavailable",
  unreachable: "unavailable",
};
