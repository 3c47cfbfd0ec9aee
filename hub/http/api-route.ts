import type { Context, Hono } from "hono";
import { etag } from "hono/etag";
import * as z from "zod/mini";
import { textPattern } from "../../shared/contract/documents/schema-types.ts";
import { validationIssues } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { Permission } from "../../shared/user-roles.ts";
import { VersionLog } from "../views/bundles/version-log.ts";
import { authorize, type SignedInCaller, seenBy, signedInCaller } from "./auth/auth.ts";
import type { FleetAccess, SeenFleet } from "./fleet-access.ts";
import { jsonPieces } from "./json-pieces.ts";
import type { ApiOptions } from "./options.ts";
import { originOf } from "./origin.ts";
import { problemResponse } from "./problem-response.ts";
import { limitBody, parseJsonBody } from "./request-body.ts";

const COMMAND_MAX_BYTES = 16 * 1024;
const MAX_FAULTS = 3;

/** The router, the OpenAPI document and the reference all follow from this declaration. */
export interface ApiRoute {
  /** Clients that are generated from the OpenAPI document use this name. */
  name: string;
  /** The default is `get`. */
  method?: "post" | "delete";
  /** Parameters are written in braces, as in `/api/v1/sites/{id}`. */
  path: `/api/v1/${string}`;
  summary: string;
  /** Without a schema, the route ignores the query. */
  query?: z.ZodMiniObject;
  body?: z.ZodMiniObject;
  /** `events` stands for a stream of server-sent events. */
  answer: z.ZodMiniType | "events";
  /** The caller needs a role that allows the `{verb}` of the path, or else the only verb here. */
  verbs?: readonly Permission[];
  addTo(app: Hono, parts: RouteParts): void;
}

/** All requests share these parts of the hub, whoever sends them. */
export interface RouteParts {
  options: ApiOptions;
  access: FleetAccess;
  versionLog: VersionLog;
}

type ParameterNames<Path> = Path extends `${string}{${infer Name}}${infer Rest}` ? Name | ParameterNames<Rest> : never;

export interface ReadRequest<Path, Query> extends RouteParts {
  context: Context;
  /** This is the fleet as the caller may see it. */
  seen: SeenFleet;
  /** These parameters come from the path. */
  parameters: Record<ParameterNames<Path>, string>;
  query: Query;
}

export interface CommandRequest<Path, Query, Body, Verb> extends ReadRequest<Path, Query> {
  caller: SignedInCaller;
  verb: Verb;
  body: Body;
  /** The audit log records this name, and where the request came from. */
  who: string;
  origin: ReturnType<typeof originOf>;
}

/** A handler returns the answer, which is sent as JSON, or else a response such as a refusal. */
type Result<Answer> = Response | (Answer extends z.ZodMiniType<infer Value extends object> ? Value : never);

interface Declaration<Path, Query, Answer, Request> extends Pick<ApiRoute, "name" | "summary"> {
  path: Path;
  query?: Query;
  answer: Answer;
  handle(request: Request): NoInfer<Result<Answer> | Promise<Result<Answer>>>;
}

/** Declares a route that everybody may call who may view the fleet. */
export function readRoute<
  Path extends ApiRoute["path"],
  Query extends z.ZodMiniObject,
  Answer extends ApiRoute["answer"],
>(
  route: Declaration<Path, Query, Answer, ReadRequest<Path, z.output<Query>>> & {
    /** An open page repeats the request, and gets no body while the answer stays the same. */
    hasEtag?: true;
    /** The answer grows with the fleet, so it is sent only as fast as the caller reads it. */
    isLarge?: true;
  },
): ApiRoute {
  const addTo = (app: Hono, parts: RouteParts): void => {
    const path = routerPath(route.path);
    if (route.hasEtag) app.use(path, etag());
    app.get(path, async (context: Context) => {
      const result = await route.handle(readRequest(context, route.query, parts));
      if (result instanceof Response) return result;
      return route.isLarge ? largeJson(context, result) : json(context, result);
    });
  };
  return { ...route, addTo };
}

/** Declares a route that needs a role. The handler runs only for a valid and permitted request. */
export function commandRoute<
  Path extends ApiRoute["path"],
  Query extends z.ZodMiniObject,
  Body extends z.ZodMiniObject,
  Answer extends ApiRoute["answer"],
  const Verb extends Permission,
>(
  route: Declaration<Path, Query, Answer, CommandRequest<Path, z.output<Query>, z.output<Body>, Verb>> &
    Pick<ApiRoute, "method"> & {
      verbs: readonly Verb[];
      body?: Body;
      maxBodyBytes?: number;
      /** The request has no field `who`, so a caller with the shared token gets this name. */
      sharedName?: string;
    },
): ApiRoute {
  const answer = async (context: Context, parts: RouteParts): Promise<Response> => {
    const caller = signedInCaller(context);
    if (caller instanceof Response) return caller;
    const asked = context.req.param("verb") ?? route.verbs[0];
    const verb = route.verbs.find((known) => known === asked);
    if (verb === undefined) {
      return problemResponse("not-found", `there is no verb ${asked}`, { fix: `use ${route.verbs.join(", ")}` });
    }
    const request = readRequest<Path, Query>(context, route.query, parts);
    const body = await readBody(context, route.body);
    const sharedName = caller.kind === "shared" ? route.sharedName : undefined;
    const who = sharedName ?? authorize(caller, verb, statedName(body) ?? statedName(request.query));
    if (who instanceof Response) return who;
    const result = await route.handle({ ...request, caller, verb, body, who, origin: originOf(context) });
    return result instanceof Response ? result : json(context, result);
  };
  const addTo = (app: Hono, parts: RouteParts): void => {
    const limit = limitBody(route.maxBodyBytes ?? COMMAND_MAX_BYTES);
    app.on(route.method ?? "get", routerPath(route.path), limit, (context: Context) => answer(context, parts));
  };
  return { ...route, addTo };
}

function routerPath(path: string): string {
  return path.replaceAll(/\{(\w+)\}/g, ":$1");
}

function readRequest<Path, Query extends z.ZodMiniObject>(
  context: Context,
  schema: Query | undefined,
  parts: RouteParts,
): ReadRequest<Path, z.output<Query>> {
  const query = schema === undefined ? {} : parseQuery(context.req.query(), schema);
  return {
    ...parts,
    context,
    seen: seenBy(context),
    parameters: context.req.param() as Record<ParameterNames<Path>, string>,
    query: query as z.output<Query>,
  };
}

async function readBody<Body extends z.ZodMiniObject>(
  context: Context,
  schema: Body | undefined,
): Promise<z.output<Body>> {
  if (schema === undefined) return {} as z.output<Body>;
  const fix = `send a JSON object; its fields are ${Object.keys(schema.shape).join(", ")}`;
  const result = schema.safeParse(parseJsonBody(await context.req.text(), fix), { reportInput: true });
  if (result.success) return result.data;
  const issues = validationIssues(result.error.issues);
  const faults = issues.map(({ path, message, key }) => {
    if (key === "unknown" || path === "") return message;
    return `the field "${path.slice(1)}" ${key === "missing" ? "is " : ""}${message}`;
  });
  // A person who has typed a wrong value into a dialog needs no advice about JSON.
  const isOfValues = issues.every(({ path, key }) => path !== "" && key === undefined);
  throw new AppError("schema", `the request is not valid: ${listFirst(faults, MAX_FAULTS)}`, isOfValues ? {} : { fix });
}

function statedName(fields: object): string | undefined {
  return "who" in fields && typeof fields.who === "string" ? fields.who : undefined;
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

function largeJson(context: Context, body: object): Response {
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
