import { getConnInfo } from "@hono/node-server/conninfo";
import type { Context } from "hono";
import type { Origin } from "../../shared/audit/entry.ts";

const MAX_LENGTH = 200;

/** Behind a proxy, this returns the proxy's address. */
export function callerAddress(context: Context): string {
  return (getConnInfo(context).remote.address ?? "").replace(/^::ffff:/, "");
}

/** Tells the audit log how the caller authenticated and where the request came from. */
export function originOf(context: Context): Origin {
  const caller = context.get("caller");
  const forwarded = context.req.header("x-forwarded-for") ?? context.req.header("forwarded");
  const common = { address: callerAddress(context), claimedAddress: forwarded?.slice(0, MAX_LENGTH) ?? null };
  if (caller.kind !== "person") return { ...common, by: caller.kind === "shared" ? "shared-token" : "none" };
  return { ...common, by: caller.session?.by ?? "token" };
}
