import * as z from "zod/mini";
import { eventView, fleetView, rolloutView, runView, siteView } from "../../shared/contract/api/fleet.ts";
import { problem, siteVerbAnswer } from "../../shared/contract/api/verb.ts";
import { isPermitted, USER_ROLES } from "../../shared/user-roles.ts";
import { VERSION } from "../../shared/version.ts";
import type { ApiRoute } from "./api-route.ts";

/** Several answers share these schemas. The keys are their names in the document. */
const SHARED = {
  Fleet: fleetView,
  Site: siteView,
  Run: runView,
  Rollout: rolloutView,
  Event: eventView,
  Problem: problem,
  ChangeSiteAnswer: siteVerbAnswer,
};

type JsonSchema = z.core.JSONSchema.BaseSchema;

/** Generates an OpenAPI 3.1 document from the schemas that validate the requests and answers. */
export function openApiDocument(routes: readonly ApiRoute[]): object {
  const registry = z.registry<{ id: string }>();
  for (const [id, schema] of Object.entries(SHARED)) registry.add(schema, { id });
  for (const { name, answer } of routes) {
    if (answer !== "events" && !registry.has(answer)) registry.add(answer, { id: `${capitalized(name)}Answer` });
  }
  const { schemas } = z.toJSONSchema(registry, { uri: refOf, io: "input", unrepresentable: "any" });
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes) {
    const { path, method = "get" } = route;
    paths[path] = { ...paths[path], [method]: operation(route, registry) };
  }
  return {
    openapi: "3.1.0",
    info: { title: "Skerry hub", version: VERSION },
    paths,
    components: {
      schemas: Object.fromEntries(Object.entries(schemas).map(([id, schema]) => [id, withoutIds(schema)])),
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
    },
  };
}

function operation(
  { name, path, summary, query, body, answer, verbs }: ApiRoute,
  registry: z.core.$ZodRegistry<{ id: string }>,
): object {
  const isStream = answer === "events";
  const schema = isStream ? { type: "string" } : { $ref: refOf(registry.get(answer)?.id ?? "") };
  const problemSchema = { $ref: refOf("Problem") };
  return {
    operationId: name,
    summary,
    ...(verbs && { description: describeRoles(verbs), security: [{ token: [] }] }),
    parameters: [...pathParameters(path), ...queryParameters(query)],
    ...(body && { requestBody: { required: true, content: { "application/json": { schema: inputSchema(body) } } } }),
    responses: {
      "200": {
        description: "OK",
        content: { [isStream ? "text/event-stream" : "application/json"]: { schema } },
      },
      default: { description: "Refused", content: { "application/problem+json": { schema: problemSchema } } },
    },
  };
}

function pathParameters(path: string): object[] {
  return Array.from(path.matchAll(/\{(\w+)\}/g), ([, name]) => ({
    name,
    in: "path",
    required: true,
    schema: { type: "string" },
  }));
}

function queryParameters(query: z.ZodMiniObject | undefined): object[] {
  if (query === undefined) return [];
  const { properties = {}, required = [] } = inputSchema(query);
  return Object.entries(properties).map(([name, schema]) => ({
    name,
    in: "query",
    required: required.includes(name),
    schema,
  }));
}

/** Says which roles may use each verb. */
function describeRoles(verbs: NonNullable<ApiRoute["verbs"]>): string {
  return verbs
    .map((verb) => `\`${verb}\`: ${USER_ROLES.filter((role) => isPermitted([role], verb)).join(", ")}`)
    .join("; ");
}

function inputSchema(schema: z.ZodMiniType): JsonSchema {
  return withoutIds(z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }));
}

/** Removes the ids, so that references are resolved from the root of the whole document. */
function withoutIds({ $schema: _schema, $id: _id, ...schema }: JsonSchema): JsonSchema {
  return schema;
}

function refOf(id: string): string {
  return `#/components/schemas/${id}`;
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
