import type { Context, Hono } from "hono";
import * as z from "zod/mini";
import { textPattern } from "../../shared/documents/schema-types.ts";
import { validationIssues } from "../../shared/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { seenBy } from "./auth/auth.ts";
import type { SeenFleet } from "./fleet-access.ts";

/** A route that only reads. The router, the API document and its tests use the same entry. */
export interface ReadRoute<Query extends z.ZodMiniObject = z.ZodMiniObject, Answer = unknown> {
  /** For programs that are made from the document. */
  name: string;
  /** With its parameters in braces: `/api/v1/sites/{id}`. */
  path: `/api/v1/${string}`;
  summary: string;
  query: Query;
  answer: z.ZodMiniType<Answer>;
}

export interface ReadRequest<Query> {
  /** The fleet as the caller may see it. */
  seen: SeenFleet;
  /** Of the path. */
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

/** Throws `schema` with all faults at once. */
function parseQuery<Query extends z.ZodMiniObject>(given: Record<string, string>, schema: Query): z.output<Query> {
  const result = schema.safeParse(given, { reportInput: true });
  if (result.success) return result.data;
  const faults = validationIssues(result.error.issues).map(({ path, message }) => `${path.slice(1)} ${message}`.trim());
  const known = Object.keys(schema.shape);
  throw new AppError("schema", `the query is not valid: ${faults.join("; ")}`, {
    fix: known.length === 0 ? "this route has no parameters" : `use ${known.join(", ")}`,
  });
}

/** In a query, up to `max`. */
export function positiveNumber(max: number) {
  const digits = textPattern("must be a whole number above 0", /^[1-9]\d{0,14}$/);
  return z.pipe(z.pipe(digits, z.transform(Number)), z.int().check(z.lte(max)));
}

export function json(context: Context, body: object): Response {
  return context.json(body, 200, { "cache-control": "no-store" });
}
