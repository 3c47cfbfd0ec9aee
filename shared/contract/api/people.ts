import * as z from "zod/mini";
import { auditRow } from "../../audit/entry.ts";
import { positiveInteger } from "../documents/schema-types.ts";
import { grantView } from "./verb.ts";

/** The hub answers `GET /api/v1/people` with this list of who may do what. */
export const peopleList = z.object({
  /** Lists the owners of tokens, sorted by name. */
  people: z.array(z.object({ name: z.string(), grants: z.array(grantView) })),
  /** Says what the members of each group of the identity provider may do. */
  groups: z.array(z.extend(grantView, { group: z.string() })),
});

export type PeopleList = z.infer<typeof peopleList>;

/**
 * The hub answers `GET /api/v1/audit` with this list, newest first. `next` is null on the last
 * page.
 */
export const auditList = z.object({ entries: z.array(auditRow), next: z.nullable(positiveInteger) });

export type AuditList = z.infer<typeof auditList>;
