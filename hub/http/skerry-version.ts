import type { MiddlewareHandler } from "hono";
import { isOlderRelease, OLDEST_SKERRY, VERSION_HEADER } from "../../shared/contract/api/releases.ts";
import { VERSION } from "../../shared/version.ts";
import { problemResponse } from "./problem-response.ts";

/**
 * Refuses a `skerry` that could not read the answer, before its request changes anything. Each
 * answer names the hub's version, so that `skerry` can tell if the hub is too old.
 */
export const compareVersions: MiddlewareHandler = async (context, next) => {
  const [, version] = /^skerry\/(\S+)/.exec(context.req.header("user-agent") ?? "") ?? [];
  if (version !== undefined && isOlderRelease(version, OLDEST_SKERRY)) {
    const detail = `skerry ${version} is too old for this hub, which has version ${VERSION}`;
    // Every release of `skerry` can read this code.
    context.res = problemResponse("bad-request", detail, { fix: `upgrade skerry to ${VERSION}` });
  } else {
    await next();
  }
  context.res.headers.set(VERSION_HEADER, VERSION);
};
