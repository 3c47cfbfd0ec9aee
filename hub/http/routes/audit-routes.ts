import { setImmediate } from "node:timers/promises";
import type { Context, Hono } from "hono";
import { stream } from "hono/streaming";
import * as z from "zod/mini";
import type { AuditRow } from "../../../shared/audit/entry.ts";
import { auditList } from "../../../shared/contract/api/people.ts";
import { timestamp } from "../../../shared/contract/documents/schema-types.ts";
import { formatCsv } from "../../../shared/format-csv.ts";
import { isLimited } from "../../../shared/grants/grant.ts";
import { auditChanges, auditProof } from "../../../shared/texts/audit-text.ts";
import { rowFilter } from "../../views/pages/search-words.ts";
import { type ApiRoute, parseQuery, positiveNumber, readRoute } from "../api-route.ts";
import { seenBy, signedInCaller } from "../auth/auth.ts";
import type { ApiOptions, PeopleOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";

const ROWS_PER_READ = 1000;
const CSV_HEADER = ["number", "time", "who", "proof", "address", "action", "target", "site name", "change", "reason"];

const auditQuery = z.strictObject({
  /** This is `next` from the previous page. */
  before: z.optional(positiveNumber(Number.MAX_SAFE_INTEGER)),
  limit: z._default(positiveNumber(Number.MAX_SAFE_INTEGER), 100),
  since: z.optional(timestamp),
  until: z.optional(timestamp),
  /** The name of the person must contain this text. */
  who: z.optional(z.string()),
  /** The entry, with the name of its site, must contain each word and each text in quotes. */
  find: z.optional(z.string()),
});

type Query = z.output<typeof auditQuery>;
/** Maps targets such as `site s-17` to the display names of their sites. */
type Names = ReadonlyMap<string | null, string>;

const LIST = readRoute({
  name: "listAudit",
  path: "/api/v1/audit",
  summary: "Who changed what, from where and why, the newest first. Needs the role auditor or admin",
  query: auditQuery,
  answer: auditList,
  hasEtag: true,
  handle: async ({ context, options: { people }, query }) => {
    if (people === undefined) return context.notFound();
    const refusal = refuseOthersThanAuditors(context);
    if (refusal !== null) return refusal;
    const limit = Math.min(query.limit, ROWS_PER_READ);
    const names: Names = query.find === undefined ? new Map() : siteNames(context);
    const found: AuditRow[] = [];
    for await (const rows of matchingRows(people.store, query, names, limit)) if (found.push(...rows) >= limit) break;
    const last = found[limit - 1]?.number ?? 1;
    return { entries: found.slice(0, limit), next: last > 1 ? last : null };
  },
});

export const AUDIT_ROUTES: readonly ApiRoute[] = [LIST];

export function addAuditDownload(app: Hono, { people }: Pick<ApiOptions, "people">): void {
  if (people === undefined) return;
  app.get("/api/ui/audit.csv", (context) => {
    const refusal = refuseOthersThanAuditors(context);
    if (refusal !== null) return refusal;
    const [query, names] = [parseQuery(context.req.query(), auditQuery), siteNames(context)];
    context.header("content-type", "text/csv; charset=utf-8");
    context.header("content-disposition", 'attachment; filename="audit.csv"');
    context.header("cache-control", "no-store");
    const lines = (rows: readonly string[][]): string =>
      formatCsv(rows)
        .map((line) => `${line}\r\n`)
        .join("");
    return stream(
      context,
      async (file) => {
        // Without the byte order mark, Excel does not read the file as UTF-8.
        await file.write(`\uFEFF${lines([CSV_HEADER])}`);
        for await (const rows of matchingRows(people.store, query, names, ROWS_PER_READ))
          await file.write(lines(rows.map((row) => cellsOf(row, names))));
      },
      async (_, file) =>
        void (await file.write("This export is incomplete, because the hub could not read the rest.\r\n")),
    );
  });
}

/** Yields the newest rows first, and lets the hub work between two reads. */
async function* matchingRows(store: PeopleOptions["store"], query: Query, names: Names, firstRead: number) {
  const matches = entryFilter(query, names);
  for (let [before, limit] = [query.before ?? Number.MAX_SAFE_INTEGER, firstRead]; ; limit = ROWS_PER_READ) {
    const rows = await store.audit({ before, limit });
    yield rows.filter(matches);
    if (rows.length < limit) return;
    before = rows.at(-1)?.number ?? 0;
    await setImmediate();
  }
}

function entryFilter({ since, until, who, find = "" }: Query, names: Names): (row: AuditRow) => boolean {
  const hasWords = rowFilter(find, [...names.values()]);
  return (row) =>
    (since === undefined || row.at >= since) &&
    (until === undefined || row.at < until) &&
    (who === undefined || row.who.toLowerCase().includes(who.trim().toLowerCase())) &&
    (hasWords === null || hasWords(textOf(row, names)));
}

/** Returns all that the page shows of an entry, apart from its time. */
function textOf(row: AuditRow, names: Names): string {
  const { who, action, target, reason } = row;
  return [who, auditProof(row), action, target, names.get(target), ...auditChanges(row), reason].join(" ");
}

function cellsOf(row: AuditRow, names: Names): string[] {
  const { number, at, who, by, address, action, target, reason } = row;
  const cells = [number, at, who, by, address, action, target, names.get(target), auditChanges(row).join("; "), reason];
  return cells.map((cell) => String(cell ?? ""));
}

function siteNames(context: Context): Names {
  const { members } = seenBy(context).hub.read();
  return new Map(members.map(({ id, description }) => [`site ${id}`, description?.displayName ?? ""]));
}

function refuseOthersThanAuditors(context: Context): Response | null {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const mayRead =
    caller.kind === "shared" ||
    caller.grants.some(
      (grant) => !isLimited(grant) && grant.roles.some((role) => role === "auditor" || role === "admin"),
    );
  return mayRead
    ? null
    : problemResponse("forbidden", "reading the audit log needs the role auditor or admin for the whole fleet");
}
