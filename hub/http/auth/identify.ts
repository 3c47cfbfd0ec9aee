import type { Context, MiddlewareHandler } from "hono";
import type { FleetAccess } from "../fleet-access.ts";
import type { ApiOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";
import { bearerToken, hostName, isSameOrigin, loginOf } from "../request-guard.ts";
import { JOIN_PATHS } from "../routes/join-routes.ts";
import { MIRROR_PATH, missingFile } from "../routes/mirror-files.ts";
import { authenticate, type Caller, unauthorized } from "./auth.ts";
import { isSafeForSecrets, readCookie } from "./session-cookie.ts";

export const GIT_HOOK_PATH = "/hooks/git";
/** Requests to these paths carry their own proofs. */
const PROVEN_OTHERWISE: ReadonlySet<string> = new Set([GIT_HOOK_PATH, ...JOIN_PATHS]);
/** A browser needs these paths to sign in. */
const SIGN_IN = /^\/(?:login(?:\/.*)?|logout|app\.css|icon\.svg|[\w-]+\.woff2)$/;
/**
 * Before it sends an event, a stream checks whether the person may still see it, but at most this
 * often.
 */
const RECHECK_MS = 1_000;

/**
 * Finds out who sends the request and what they may see. With `siteLogin`, even reading requires a
 * login. Sites access their own part of the mirror with their key.
 */
export function identify(options: ApiOptions, access: FleetAccess): MiddlewareHandler {
  const { siteLogin, clock } = options;
  return async (context, next) => {
    const { req } = context;
    const caller = PROVEN_OTHERWISE.has(req.path) ? STRANGER : await callerOf(context, options, { isUse: true });
    if (caller instanceof Response) return caller;
    const seen = caller.kind === "person" ? access.for(caller.grants) : access.whole;
    context.set("caller", caller);
    context.set("seen", seen);
    const mayLook = siteLogin === undefined || caller.kind !== "anonymous";
    let checkedAt = clock.monotonic();
    context.set("maySeeStill", async () => {
      if (clock.monotonic() - checkedAt < RECHECK_MS) return true;
      checkedAt = clock.monotonic();
      // Without its database, the hub cannot know whether the token was revoked.
      const now = await callerOf(context, options, { isUse: false }).catch(() => STRANGER);
      if (now instanceof Response || now.kind !== caller.kind) return false;
      return now.kind !== "person" || access.for(now.grants) === seen;
    });
    if (mayLook || PROVEN_OTHERWISE.has(req.path) || SIGN_IN.test(req.path)) return next();
    const isMirror = req.path.startsWith(MIRROR_PATH);
    const site = isMirror ? siteLogin.siteOf(req.header("authorization"), hostName(req.header("host") ?? "")) : null;
    if (site !== null)
      return siteLogin.mayRead(site, req.path.slice(MIRROR_PATH.length)) ? next() : missingFile(req.path);
    const isPage = req.method === "GET" && req.header("accept")?.includes("text/html") === true;
    if (isPage && options.people !== undefined && req.header("authorization") === undefined) {
      const { pathname, search } = new URL(req.url);
      return context.redirect(`/login?to=${encodeURIComponent(pathname + search)}`, 303);
    }
    const refusal = unauthorized();
    // Programs can send the token as a password, and so can browsers if the hub has no `/login`.
    const signsIn = options.people !== undefined && req.header("sec-fetch-site") !== undefined;
    if (!signsIn) refusal.headers.set("www-authenticate", 'Basic realm="Skerry", charset="UTF-8"');
    if (isMirror) refusal.headers.append("www-authenticate", siteLogin.challenge());
    return refusal;
  };
}

const STRANGER: Caller = { kind: "anonymous" };

/**
 * A header takes priority over a cookie. The header holds a token or a session of `skerry login`.
 */
async function callerOf(
  context: Context,
  options: ApiOptions,
  { isUse }: { isUse: boolean },
): Promise<Caller | Response> {
  const { req } = context;
  const sessionOf = async (secret: string, by: "session" | "login"): Promise<Caller> => {
    const found = await options.people?.sessions.find(secret, { isUse });
    if (found == null) return STRANGER;
    const { until, ...person } = found;
    return { kind: "person", ...person, session: { until, by } };
  };
  const login = loginOf(req);
  if (bearerToken(login) !== undefined && !isSafeForSecrets(context)) {
    return problemResponse("forbidden", "without TLS, the hub accepts a token only from a private network", {
      fix: "use the https address of the hub, and replace this token, because others may have read it",
    });
  }
  if (login !== undefined) {
    const caller = await authenticate(login, options);
    const secret = bearerToken(login);
    return caller.kind === "anonymous" && secret !== undefined ? sessionOf(secret, "login") : caller;
  }
  const secret = readCookie(context, "skerry-session");
  const caller = secret === undefined ? STRANGER : await sessionOf(secret, "session");
  if (caller.kind === "anonymous" || req.method === "GET" || req.method === "HEAD" || isSameOrigin(req)) return caller;
  return problemResponse("forbidden", "the request was sent by another page, with the session of this browser", {
    fix: "use the hub's own page; programs send `Authorization: Bearer TOKEN` and no cookie",
  });
}
