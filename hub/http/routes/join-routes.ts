import type { Context, Hono } from "hono";
import * as z from "zod/mini";
import { joinBatchView, joinList, newJoinBatch } from "../../../shared/contract/api/joins.ts";
import { statedNameSchema } from "../../../shared/contract/api/verb.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { joinRequest } from "../../../shared/contract/messages/join.ts";
import { type TrustMessage, toRelay } from "../../../shared/contract/messages/relayed-documents.ts";
import { AppError } from "../../../shared/errors.ts";
import { type ApiRoute, commandRoute, json, readRoute } from "../api-route.ts";
import type { ApiOptions } from "../options.ts";
import { callerAddress } from "../origin.ts";
import { joinRefusalResponse, problemResponse } from "../problem-response.ts";
import { limitBody, parseJsonBody } from "../request-body.ts";
import { bearerToken } from "../request-guard.ts";

/** Machines have no login yet when they use these paths. */
export const JOIN_PATHS: readonly string[] = ["/join", "/roots"];

/** The statement can double in length as a JSON string. */
const JOIN_MAX_BYTES = 16 * 1024;
/** This is enough for 10,000 tokens. */
const BATCH_MAX_BYTES = 2 * 1024 * 1024;
const ROOTS_MAX_COUNT = 1000;
const SEND_REQUEST = "send the request that `skerry-agent install` makes";

const LIST = readRoute({
  name: "listJoins",
  path: "/api/v1/joins",
  summary: "Join files, and machines that wait",
  answer: joinList,
  handle: ({ seen }) => seen.joins.list(),
});

const CREATE = commandRoute({
  name: "createJoin",
  method: "post",
  path: "/api/v1/joins",
  summary: "Let machines join with the tokens of a join file",
  body: newJoinBatch,
  maxBodyBytes: BATCH_MAX_BYTES,
  answer: joinBatchView,
  verbs: ["join"],
  handle: async ({ seen, body, who, origin }) => {
    try {
      return await seen.joins.create(body, who, origin);
    } catch (error) {
      if (error instanceof AppError && error.code === "usage") return problemResponse("conflict", error.message);
      throw error;
    }
  },
});

const REVOKE = commandRoute({
  name: "revokeJoin",
  method: "delete",
  path: "/api/v1/joins/{batch}",
  summary: "End a join file",
  query: z.object({ who: z.optional(statedNameSchema) }),
  answer: joinBatchView,
  verbs: ["join"],
  handle: async ({ seen, parameters: { batch }, who, origin }) => {
    const revoked = await seen.joins.revoke(batch, who, origin);
    return revoked ?? problemResponse("not-found", `there is no join batch ${batch}`);
  },
});

export const JOIN_ROUTES: readonly ApiRoute[] = [LIST, CREATE, REVOKE];

/** Adds the routes that a machine calls before it is a site. */
export function addMachineRoutes(app: Hono, options: ApiOptions): void {
  const { joins } = options;
  app.post("/join", limitBody(JOIN_MAX_BYTES), async (context) => {
    const request = validate(joinRequest, parseJsonBody(await context.req.text(), SEND_REQUEST), "join request");
    const token = bearerToken(context.req.header("authorization")) ?? null;
    const result = await joins.ask({ token, request, address: callerAddress(context) });
    return result.state === "refused" ? joinRefusalResponse(result) : json(context, result);
  });
  app.get("/roots", (context) => rootsResponse(context, options));
}

/** Returns the chain of roots, which a machine verifies starting from the root that it pins. */
function rootsResponse(context: Context, { joins }: ApiOptions): Response {
  const roots = joins.roots();
  const from = context.req.query("from") ?? String(roots[0]?.root.document.number);
  const first = roots.findIndex(({ root }) => String(root.document.number) === from);
  const newest = roots.at(-1)?.root;
  if (first === -1 || newest === undefined) {
    const known = newest === undefined ? "it has read none yet" : `its newest is ${newest.document.number}`;
    return problemResponse("not-found", `this hub has no root ${from}: ${known}`);
  }
  const etag = `"${from}-${newest.digest}"`;
  const headers = { etag, "cache-control": "no-cache" };
  if (context.req.header("if-none-match") === etag) return new Response(null, { status: 304, headers });
  const chain = roots.slice(first, first + ROOTS_MAX_COUNT);
  return context.json({ roots: chain.map(({ document }) => toRelay(document)) } satisfies TrustMessage, 200, headers);
}
