import { peopleList } from "../../../shared/contract/api/people.ts";
import { meView as meSchema } from "../../../shared/contract/api/verb.ts";
import { isLimited } from "../../../shared/grants/grant.ts";
import { grantsOf } from "../../people/token-owner.ts";
import { type ApiRoute, readRoute } from "../api-route.ts";
import { meView, signedInCaller } from "../auth/auth.ts";
import { problemResponse } from "../problem-response.ts";

const ME = readRoute({
  name: "getMe",
  path: "/api/v1/me",
  summary: "Who is signed in, and their roles",
  answer: meSchema,
  handle: ({ context }) => {
    const caller = signedInCaller(context);
    return caller instanceof Response ? caller : meView(caller);
  },
});

const LIST = readRoute({
  name: "listPeople",
  path: "/api/v1/people",
  summary: "Who may do what",
  answer: peopleList,
  handle: async ({ context, options: { people } }) => {
    if (people === undefined) return context.notFound();
    const caller = signedInCaller(context);
    if (caller instanceof Response) return caller;
    if (caller.kind === "person" && caller.grants.every(isLimited))
      return problemResponse("forbidden", "this is about the whole fleet, and your role is limited to a part of it");
    const owners = (await people.store.listPeople()).map((owner) => ({
      name: owner.name,
      grants: [...grantsOf(owner)],
    }));
    return { people: owners, groups: [...people.groups] };
  },
});

export const PEOPLE_ROUTES: readonly ApiRoute[] = [ME, LIST];
