import type { Context, Hono } from "hono";
import * as z from "zod/mini";
import type { AuditList, PeopleList } from "../../../shared/api/people.ts";
import { textPattern } from "../../../shared/documents/schema-types.ts";
import { isLimited } from "../../../shared/grants/grant.ts";
import { grantsOf } from "../../people/token-owner.ts";
import { json } from "../api-route.ts";
import { rolesOf, signedInCaller } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";

const AUDIT_DEFAULT = 100;
const AUDIT_MAX = 1000;

const number = z.pipe(
  textPattern("must be a whole number above 0", /^[1-9]\d{0,14}$/),
  z.transform((text: string) => Number(text)),
);
const auditQuery = z.strictObject({ before: z.optional(number), limit: z.optional(number) });

/** Adds the routes that say who may do what and who did what. Both cover the whole fleet. */
export function addPeopleRoutes(app: Hono, { people }: Pick<ApiOptions, "people">): void {
  if (people === undefined) return;
  const { store, groups } = people;
  app.get("/api/v1/people", async (context) => {
    const refusal = refuseLimited(context);
    if (refusal !== null) return refusal;
    const owners = (await store.listPeople()).map((owner) => ({ name: owner.name, grants: grantsOf(owner) }));
    return json(context, { people: owners, groups: [...groups] } satisfies PeopleList);
  });
  app.get("/api/v1/audit", async (context) => {
    const refusal = refuseLimited(context) ?? refuseOthersThanAdmin(context);
    if (refusal !== null) return refusal;
    const query = auditQuery.safeParse(context.req.query());
    if (!query.success)
      return problemResponse("bad-request", "the query is not valid", { fix: "use before= and limit=" });
    const { before, limit = AUDIT_DEFAULT } = query.data;
    const most = Math.min(limit, AUDIT_MAX);
    const entries = await store.audit({ limit: most, ...(before !== undefined && { before }) });
    const last = entries.at(-1)?.number ?? 1;
    return json(context, { entries, next: last > 1 ? last : null } satisfies AuditList);
  });
}

function refuseLimited(context: Context): Response | null {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  if (caller.kind === "shared" || !caller.grants.every(isLimited)) return null;
  return problemResponse("forbidden", "this is about the whole fleet, and your role is limited to a part of it");
}

function refuseOthersThanAdmin(context: Context): Response | null {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const whole =
    caller.kind === "shared" ? caller : { ...caller, grants: caller.grants.filter((one) => !isLimited(one)) };
  return rolesOf(whole).includes("admin")
    ? null
    : problemResponse("forbidden", "reading the audit log needs the role admin for the whole fleet");
}
