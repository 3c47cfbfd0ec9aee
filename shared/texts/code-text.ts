import type { SiteOutcome } from "../contract/documents/rollout.ts";
import type { ErrorCode } from "../errors.ts";

/** Explains each error code. These texts are shown if a site has sent a code without a message. */
const CODE_TEXT: Readonly<Record<ErrorCode, string>> = {
  "too-large": "a file or a message is too large",
  malformed: "a file is damaged, or has the wrong format",
  schema: "a key is missing, unknown or invalid",
  unsupported: "it needs a feature that this program does not have",
  signature: "a signature does not match the content",
  threshold: "it has too few valid signatures",
  key: "a key is not accepted, or cannot decrypt a secret",
  "root-chain": "the root does not follow from the accepted one",
  fleet: "it belongs to another fleet",
  undelegated: "the root has no delegation for the bundle",
  scope: "the version is not meant for this site",
  rushed: "the site may start the version only later",
  rollback: "it is older than what is already accepted",
  floor: "the site may not roll back to this version",
  equivocation: "two different contents have the same number",
  claimed: "one of its objects belongs to another bundle",
  requires: "a version that it requires is not installed",
  future: "it was built later than the time at the site",
  digest: "a file differs from what was signed",
  privilege: "the delegation does not allow one of its objects",
  image: "an image cannot be pulled, or has no digest",
  record: "the site record does not allow it",
  assignment: "the assignment is no longer valid",
  sender: "the sender is unknown, or not allowed",
  variable: "a variable has no valid value",
  policy: "an object breaks a rule of the bundle",
  patch: "an overlay cannot be applied",
  unreachable: "there was no answer in time",
  "not-found": "a file, a version or an image is missing",
  kube: "the API server refused a request, or did not answer",
  unhealthy: "the objects did not become healthy",
  storage: "the disk is full or damaged",
  config: "the configuration cannot be used",
  usage: "the command is not possible",
  busy: "another process is in the way",
  fenced: "another hub has taken over",
  internal: "the program has a bug",
};

/** A code of a later release stands for itself. */
export function codeText(code: ErrorCode): string {
  return Object.hasOwn(CODE_TEXT, code) ? CODE_TEXT[code] : code;
}

interface SiteResult {
  outcome: SiteOutcome;
  code: ErrorCode | null;
}

/** Whether a site has timed out while it was in contact, but had applied nothing of the version. */
export function hasNotStarted({ outcome, code }: SiteResult): boolean {
  return outcome === "timedOut" && code === "assignment";
}

/** Explains the code of a site in a run, or returns null if the site has no code. */
export function resultText(result: SiteResult): string | null {
  if (hasNotStarted(result)) return "the update did not start in time";
  return result.code === null ? null : codeText(result.code);
}

export const UNAPPROVED_TEXT = "its takeover may change values or restart Pods, and needs an approval";
