import type { Hono } from "hono";
import type { PeopleList } from "../../../shared/api/people.ts";
import { isLimited } from "../../../shared/grants/grant.ts";
import { grantsOf } from "../../people/token-owner.ts";
import { json } from "../api-route.ts";
import { signedInCaller } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";
import { addAuditRoutes } from "./audit-routes.ts";

/** Adds the routes that say who may do what and who did what. Both cover the whole fleet. */
export function addPeopleRoutes(app: Hono, { people }: Pick<ApiOptions, "people">): void {
  if (people === undefined) return;
  app.get("/api/v1/people", async (context) => {
    const caller = signedInCaller(context);
    if (caller instanceof Response) return caller;
    if (caller.kind === "person" && caller.grants.every(isLimited))
      return problemResponse("forbidden", "this is about the whole fleet, and your role is limited to a part of it");
    const owners = (await people.store.listPeople()).map((owner) => ({
      name: owner.name,
      grants: [...grantsOf(owner)],
    }));
    const groups = [...people.groups];
    return json(context, { people: owners, groups } satisfies PeopleList);
  });
  addAuditRoutes(app, people);
}
