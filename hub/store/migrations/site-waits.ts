/** Hubs before 0.14.0 stored only an outcome and a code for a site that waits. */
import { type Statements, write } from "../../../shared/database/statements.ts";

/**
 * The first text that a row contains gives its reason. A quote inside a JSON string is escaped, so
 * these texts can only be keys with their values. Where two reasons had the same code, people read
 * the same about both, and the next step of the run tells them apart.
 */
const OF_DEFERRED = [
  ['"why":"another bundle has one of its objects"', "conflict"],
  ['"code":null', "window"],
  ['"code":"policy"', "takeover"],
  ['"code":"assignment"', "upgrade"],
  ['"code":"busy"', "other-update"],
  ['"code":"rushed"', "signed-delay"],
  ['"code":"requires"', "required-bundle"],
  ['"code":"kube"', "cordoned"],
  ['"code":"not-found"', "untested"],
] as const;

/** Held and offline sites get their reason in the next step, and read the same without it. */
export function* addSiteWaits(): Statements {
  const cases = OF_DEFERRED.map(([text, reason]) => `WHEN body LIKE '%${text}%' THEN '${reason}'`).join(" ");
  yield* addReason("deferred", `CASE ${cases} ELSE 'other-bundle' END`, "");
  yield* addReason("ineligible", "'pinned'", `AND body LIKE '%"code":"rollback"%' AND body NOT LIKE '%"notReady":%'`);
}

/** `reason` is an expression of SQL, and `condition` continues the statement's `WHERE`. */
function addReason(outcome: string, reason: string, condition: string): Statements {
  const key = `"outcome":"${outcome}"`;
  const body = `replace(body, '${key}', '${key},"waitsFor":"' || ${reason} || '"')`;
  return write(`UPDATE run_sites SET body = ${body} WHERE body LIKE '%${key}%' ${condition}`);
}
