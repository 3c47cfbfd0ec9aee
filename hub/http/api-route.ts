import type { Context, Hono } from "hono";
import * as z from "zod/mini";
import { textPattern } from "../../shared/documents/schema-types.ts";
import { validationIssues } from "../../shared/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { seenBy } from "./auth/auth.ts";
import type { SeenFleet } from "./fleet-access.ts";
import { jsonPieces } from "./json-pieces.ts";

/** Describes a read-only route. The router, the OpenAPI document and its tests share this entry. */
export interface ReadRoute<Query extends z.ZodMiniObject = z.ZodMiniObject, Answer = unknown> {
  /** Clients that are generated from the OpenAPI document use this name. */
  name: string;
  /** Parameters are written in braces, as in `/api/v1/sites/{id}`. */
  path: `/api/v1/${string}`;
  summary: string;
  query: Query;
  answer: z.ZodMiniType<Answer>;
}

export interface ReadRequest<Query> {
  /** This is the fleet as the caller may see it. */
  seen: SeenFleet;
  /** These parameters come from the path. */
  parameters: Record<string, string>;
  query: Query;
}

export function addReadRoute<Query extends z.ZodMiniObject, Answer extends object>(
  app: Hono,
  { path, query }: ReadRoute<Query, Answer>,
  answer: (request: ReadRequest<z.output<Query>>) => Answer | Response | Promise<Answer | Response>,
): void {
  app.get(path.replaceAll(/\{(\w+)\}/g, ":$1"), async (context: Context) => {
    const { req } = context;
    const result = await answer({
      seen: seenBy(context),
      parameters: req.param(),
      query: parseQuery(req.query(), query),
    });
    return result instanceof Response ? result : context.json(result, 200, { "cache-control": "no-store" });
  });
}

/** Throws one `schema` error that lists all faults. */
export function parseQuery<Query extends z.ZodMiniObject>(
  given: Record<string, string | undefined>,
  schema: Query,
): z.output<Query> {
  const result = schema.safeParse(given, { reportInput: true });
  if (result.success) return result.data;
  const faults = validationIssues(result.error.issues).map(({ path, message }) => `${path.slice(1)} ${message}`.trim());
  const known = Object.keys(schema.shape);
  throw new AppError("schema", `the query is not valid: ${faults.join("; ")}`, {
    fix: known.length === 0 ? "this route has no parameters" : `use ${known.join(", ")}`,
  });
}

/** Returns the schema of a query parameter that is a whole number from 1 to `max`. */
export function positiveNumber(max: number) {
  const digits = textPattern("must be a whole number above 0", /^[1-9]\d{0,14}$/);
  return z.pipe(z.pipe(digits, z.transform(Number)), z.int().check(z.lte(max)));
}

export function json(context: Context, body: object): Response {
  return context.json(body, 200, { "cache-control": "no-store" });
}

/** Sends an answer that grows with the fleet, only as fast as the caller reads it. */
export function largeJson(context: Context, body: object): Response {
  const pieces = jsonPieces(body);
  const stream = new ReadableStream({
    pull: (controller) => {
      const { done, value } = pieces.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
  });
  return context.body(stream, 200, { "content-type": "application/json", "cache-control": "no-store" });
}
