import * as z from "zod/mini";
import type { ApiRoute } from "../../hub/http/api-route.ts";
import { API_ROUTES } from "../../hub/http/route-table.ts";
import { isPermitted, USER_ROLES } from "../../shared/user-roles.ts";
import { markdown, readTexts, table } from "./reference.ts";

const apiTexts = z.strictObject({ title: z.string(), intro: z.string(), read: z.string(), write: z.string() });

export function apiTextsOf(): z.infer<typeof apiTexts> {
  return readTexts("api", apiTexts);
}

export function apiPage(): string {
  const { title, intro, read, write } = apiTextsOf();
  const reads = API_ROUTES.filter(({ verbs }) => verbs === undefined);
  const writes = API_ROUTES.filter(({ verbs }) => verbs !== undefined);
  return markdown([
    `# ${title}`,
    intro,
    "## Look",
    read,
    table(
      ["Route", "Answer", "Parameters"],
      reads.map((route) => [routeOf(route), route.summary, parametersOf(route)]),
    ),
    "## Change",
    write,
    table(
      ["Route", "Effect", "Verb and roles"],
      writes.map((route) => [routeOf(route), route.summary, rolesOf(route)]),
    ),
  ]);
}

function routeOf({ method, path }: ApiRoute): string {
  return `\`${(method ?? "get").toUpperCase()} ${path}\``;
}

function parametersOf({ query }: ApiRoute): string {
  return Object.keys(query?.shape ?? {})
    .map((name) => `\`${name}\``)
    .join(", ");
}

function rolesOf({ verbs = [] }: ApiRoute): string {
  return verbs
    .map((verb) => {
      const roles = USER_ROLES.filter((role) => isPermitted([role], verb)).join(", ");
      return roles === "operator, admin" ? `\`${verb}\`` : `\`${verb}\`: ${roles}`;
    })
    .join("<br>");
}
