import type { ChangeOrigin, OriginKind } from "../contract/api/change-origin.ts";
import type { SiteChangeView } from "../contract/api/site.ts";

type Version = SiteChangeView["to"];

const ORIGINS: Readonly<Record<OriginKind, string>> = {
  release: "released",
  start: "started",
  revert: "reverted",
  "step-back": "reverted in Git",
  failures: "reverted automatically",
  retry: "retried",
  redeploy: "redeployed",
  "site-revert": "reverted at this site",
  local: "installed from a drive or folder at the site",
};

const ROLLBACKS: ReadonlySet<string> = new Set<OriginKind>(["revert", "step-back", "failures", "site-revert"]);

/** An event names only the version to which the site goes, and that one was not reverted. */
export function eventOriginText(origin: ChangeOrigin): string {
  return `${ROLLBACKS.has(origin.kind) ? "the last update was " : ""}${originText(origin)}`;
}

/** For example: `reverted by ada: "memory leak" (run pos-4)`. */
export function originText({ kind, run, who, reason, commit }: ChangeOrigin): string {
  const why = reason === undefined ? "" : who === undefined ? ` ${reason}` : `: "${reason}"`;
  return [
    ORIGINS[kind as OriginKind] ?? kind,
    who === undefined ? "" : ` by ${who}`,
    commit === undefined ? "" : ` with commit ${commit.slice(0, 9)}`,
    why,
    run === undefined ? "" : ` (run ${run})`,
  ].join("");
}

/** For example: `pos 1.1.1 -> 1.1.0`. */
export function changeText({ bundle, from, to }: SiteChangeView): string {
  if (from?.digest === to.digest) return `${bundle} ${nameOf(to)} again`;
  return from === null || from.removes ? `${bundle} ${nameOf(to)}` : `${bundle} ${nameOf(from)} -> ${nameOf(to)}`;
}

/** Says who asked for the change, and how it ended unless it has simply succeeded. */
export function changeDetails(change: SiteChangeView): string {
  const origin = change.origin === null ? "the hub has no record of who asked for it" : originText(change.origin);
  return [origin, resultText(change) ?? []].flat().join("; ");
}

function resultText({ result, rolledBackTo }: SiteChangeView): string | null {
  switch (result) {
    case "updating":
      return "it is under way";
    case "replaced":
      return "the next change began before it had finished";
    case "failed":
      return "it failed";
    case "rolling-back":
      return "it failed, and the site is rolling back";
    case "rolled-back":
      return `it failed, and the site rolled back${rolledBackTo === undefined ? "" : ` to ${nameOf(rolledBackTo)}`}`;
    default:
      return null;
  }
}

function nameOf({ version, digest, removes }: Version): string {
  return removes ? "removed" : (version ?? digest.slice(0, 8));
}
