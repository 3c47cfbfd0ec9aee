import { setImmediate } from "node:timers/promises";
import type { Context, Hono } from "hono";
import { stream } from "hono/streaming";
import * as z from "zod/mini";
import type { AuditRow } from "../../../shared/audit/entry.ts";
import { auditList } from "../../../shared/contract/api/people.ts";
import { timestamp } from "../../../shared/contract/documents/schema-types.ts";
import { formatCsv } from "../../../shared/format-csv.ts";
import { isLimited } from "../../../shared/grants/grant.ts";
import { auditChanges } from "../../../shared/texts/audit-text.ts";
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
  /** The action, the target, a site's name, the change or the reason must contain this text. */
  find: z.optional(z.string()),
});

type Query = z.output<typeof auditQuery>;
type NameOf = (row: AuditRow) => string;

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
    const nameOf: NameOf = query.find === undefined ? () => "" : siteNames(context);
    const found: AuditRow[] = [];
    for await (const rows of matchingRows(people.store, query, nameOf, limit)) if (found.push(...rows) >= limit) break;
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
    const [query, nameOf] = [parseQuery(context.req.query(), auditQuery), siteNames(context)];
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
        for await (const rows of matchingRows(people.store, query, nameOf, ROWS_PER_READ))
          await file.write(lines(rows.map((row) => cellsOf(row, nameOf))));
      },
      async (_, file) =>
        void (await file.write("This export is incomplete, because the hub could not read the rest.\r\n")),
    );
  });
}

/** Yields the newest rows first, and lets the hub work between two reads. */
async function* matchingRows(store: PeopleOptions["store"], query: Query, nameOf: NameOf, firstRead: number) {
  for (let [before, limit] = [query.before ?? Number.MAX_SAFE_INTEGER, firstRead]; ; limit = ROWS_PER_READ) {
    const rows = await store.audit({ before, limit });
    yield rows.filter((row) => matches(row, query, nameOf));
    if (rows.length < limit) return;
    before = rows.at(-1)?.number ?? 0;
    await setImmediate();
  }
}

function matches(row: AuditRow, { since, until, who, find }: Query, nameOf: NameOf): boolean {
  const contains = (text: string, wanted: string): boolean => text.toLowerCase().includes(wanted.trim().toLowerCase());
  const { at, action, target, reason } = row;
  return (
    (since === undefined || at >= since) &&
    (until === undefined || at < until) &&
    (who === undefined || contains(row.who, who)) &&
    (find === undefined || contains([action, target, nameOf(row), ...auditChanges(row), reason].join(" "), find))
  );
}

function cellsOf(row: AuditRow, nameOf: NameOf): string[] {
  const { number, at, who, by, address, action, target, reason } = row;
  const cells = [number, at, who, by, address, action, target, nameOf(row), auditChanges(row).join("; "), reason];
  return cells.map((cell) => String(cell ?? ""));
}

function siteNames(context: Context): NameOf {
  const { members } = seenBy(context).hub.read();
  const names = new Map(members.map(({ id, description }) => [`site ${id}`, description?.displayName]));
  return ({ target }) => names.get(target ?? "") ?? "";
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
