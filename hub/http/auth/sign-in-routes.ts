import type { Context, Hono } from "hono";
import { AppError, formatError } from "../../../shared/errors.ts";
import { RateLimit } from "../../../shared/rate-limit.ts";
import { LoginCodes } from "../../people/login-codes.ts";
import { flowOf, newFlowSecret } from "../../people/sign-in-flow.ts";
import type { ApiOptions } from "../options.ts";
import { callerAddress, originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { limitBody } from "../request-body.ts";
import { bearerToken, isSameOrigin } from "../request-guard.ts";
import { addCommandLoginRoutes, giveCode, leaveFor, parseLoginRequest } from "./command-login-routes.ts";
import { dropCookie, isSafeForSecrets, readCookie, writeCookie } from "./session-cookie.ts";
import { signInPage } from "./sign-in-page.ts";

/** One address may send this many wrong tokens in a minute. */
const MAX_WRONG = 10;

const FORM_MAX_BYTES = 16 * 1024;
const SESSION_SECONDS = 86_400;
/** A person has this long to sign in at the identity provider. */
const FLOW_SECONDS = 900;
const CALLBACK_PATH = "/login/callback";

type Problem = Pick<AppError, "message" | "fix">;

/** Adds the routes with which browsers and `skerry login` sign in and out. */
export function addSignInRoutes(app: Hono, options: ApiOptions): void {
  const { people, hub, clock, log } = options;
  if (people === undefined) return;
  const { sessions, provider } = people;
  const guesses = new RateLimit(MAX_WRONG, 60_000);

  const page = (context: Context, to: string, status: 200 | 400 | 401 | 403 | 429 | 502 = 200, problem?: Problem) => {
    context.header("cache-control", "no-store");
    const shown = problem && { problem: { detail: problem.message, fix: problem.fix } };
    const name = provider && new URL(provider.issuer).hostname;
    return context.html(signInPage({ fleet: hub.read().fleet, to, provider: name, ...shown }), status);
  };
  /** Replaces the session that the browser had. */
  const enter = async (context: Context, secret: string, to: string) => {
    const old = readCookie(context, "skerry-session");
    if (old !== undefined) await sessions.end(old);
    writeCookie(context, "skerry-session", secret, SESSION_SECONDS);
    return context.redirect(to, 303);
  };

  app.use("/login/*", async (context, next) => {
    if (isSafeForSecrets(context)) return next();
    return problemResponse("forbidden", "without TLS, signing in works only from a private network", {
      fix: "use the https address of the hub",
    });
  });
  app.get("/login", (context) => {
    const to = localPath(context.req.query("to"));
    return context.get("caller").kind === "anonymous" ? page(context, to) : context.redirect(to, 303);
  });
  app.post("/login", limitBody(FORM_MAX_BYTES), async (context) => {
    const form = await context.req.parseBody();
    const to = localPath(form["to"]);
    if (!isSameOrigin(context.req))
      return page(context, to, 403, { message: "The form was sent by another page.", fix: "Sign in here." });
    // A correct token always works, even above the rate limit, because behind a proxy all people
    // share one address. Tokens are too long to be guessed.
    const secret = await sessions.startWithToken(String(form["token"]).trim(), originOf(context));
    if (secret !== null) return enter(context, secret, to);
    const wrong = guesses.count(clock.monotonic(), callerAddress(context));
    if (wrong > MAX_WRONG) {
      const message = "Too many wrong tokens came from your address.";
      return page(context, to, 429, { message, fix: "This one is wrong, too." });
    }
    if (wrong === MAX_WRONG) await sessions.recordGuesses(MAX_WRONG, originOf(context));
    const fix = "It may have been revoked. The hub's shared token belongs to no person, and cannot sign in.";
    return page(context, to, 401, { message: "This hub does not know the token.", fix });
  });
  app.post("/logout", async (context) => {
    const own = bearerToken(context.req.header("authorization"));
    if (own === undefined && !isSameOrigin(context.req))
      return problemResponse("forbidden", "the request was sent by another page");
    const secret = own ?? readCookie(context, "skerry-session");
    if (secret !== undefined) await sessions.signOut(secret, originOf(context));
    dropCookie(context, "skerry-session");
    return context.body(null, 204);
  });
  const codes = new LoginCodes(clock);
  /** Returns the address of the provider's sign-in page. `use` says who gets the session. */
  const startAtProvider = async (context: Context, to: string, use: "browser" | "command") => {
    if (provider === null)
      throw new AppError("sender", "This hub has no identity provider now.", { fix: "Use a token." });
    const secret = newFlowSecret();
    const address = await provider.start(flowOf(secret), ownUrl(context, CALLBACK_PATH).href);
    writeCookie(context, "skerry-sign-in", `${secret}.${Buffer.from(to).toString("base64url")}.${use}`, FLOW_SECONDS);
    return address.href;
  };
  const failed = (context: Context, to: string, error: unknown) => {
    if (!(error instanceof AppError)) throw error;
    log.warn({ code: error.code, address: callerAddress(context) }, `sign-in failed: ${formatError(error)}`);
    return page(context, to, error.code === "sender" ? 403 : 502, error);
  };
  addCommandLoginRoutes(app, {
    fleet: () => hub.read().fleet,
    sessions,
    codes,
    signInForm: page,
    askProvider: async (context, to) => {
      try {
        return await leaveFor(context, await startAtProvider(context, to, "command"));
      } catch (error) {
        return failed(context, to, error);
      }
    },
  });
  if (provider === null) return;

  app.get("/login/provider", async (context) => {
    const to = localPath(context.req.query("to"));
    try {
      return context.redirect(await startAtProvider(context, to, "browser"), 303);
    } catch (error) {
      return failed(context, to, error);
    }
  });
  app.get(CALLBACK_PATH, async (context) => {
    const [secret = "", encoded = "", use] = (readCookie(context, "skerry-sign-in") ?? "").split(".");
    const to = localPath(Buffer.from(encoded, "base64url").toString());
    if (secret === "") {
      const message = "This sign-in has ended, or began in another browser.";
      return page(context, to, 400, { message, fix: "Sign in again. The browser must accept cookies." });
    }
    dropCookie(context, "skerry-sign-in");
    try {
      const answer = ownUrl(context, CALLBACK_PATH);
      answer.search = new URL(context.req.url).search;
      const user = await provider.finish(flowOf(secret), answer);
      if (use !== "command") return await enter(context, await sessions.startWithUser(user, originOf(context)), to);
      const request = parseLoginRequest(ownUrl(context, to).href);
      return await giveCode(context, request, codes, (origin) => sessions.startWithUser(user, origin, request.machine));
    } catch (error) {
      return failed(context, to, error);
    }
  });
}

/** Builds a URL from the address at which the browser reaches this hub. */
function ownUrl({ req }: Context, path: string): URL {
  return new URL(path, `${new URL(req.url).protocol}//${req.header("host")}`);
}

/**
 * Accepts only paths at this hub. Otherwise a link could lead to another server after the sign-in.
 */
function localPath(path: unknown): string {
  return typeof path === "string" && /^\/(?![/\\])[\x21-\x7e]*$/.test(path) ? path : "/";
}
