import type { Context, Hono } from "hono";
import { type LoginAnswer, type LoginRequest, loginCode, loginRequest } from "../../../shared/contract/api/login.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import type { LoginCodes, StartSession } from "../../people/login-codes.ts";
import type { Sessions } from "../../people/sessions.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { limitBody, parseJsonBody } from "../request-body.ts";
import { isSameOrigin } from "../request-guard.ts";
import { codePage, commandLoginPage, leavePage } from "./command-login-page.ts";
import { readCookie } from "./session-cookie.ts";

const BODY_MAX_BYTES = 16 * 1024;
const LOGIN_AGAIN = "run `skerry login` again";

interface CommandLoginParts {
  fleet(): string;
  sessions: Sessions;
  codes: LoginCodes;
  /** Returns the sign-in form, which leads back to the path `to`. */
  signInForm(context: Context, to: string): Response | Promise<Response>;
  /**
   * Sends a person who signed in at the identity provider there again, because each session needs
   * its own answer from the provider.
   */
  askProvider(context: Context, to: string): Response | Promise<Response>;
}

/** With these routes, a person who is signed in gives `skerry login` a session of its own. */
export function addCommandLoginRoutes(app: Hono, parts: CommandLoginParts): void {
  const { fleet, sessions, codes, signInForm, askProvider } = parts;
  app.get("/login/command", (context) => {
    const { machine } = parseLoginRequest(context.req.url);
    const to = pathOf(context);
    const name = signedInName(context);
    if (name === null) return signInForm(context, to);
    context.header("cache-control", "no-store");
    return context.html(commandLoginPage({ fleet: fleet(), name, machine, to }));
  });
  app.post("/login/command", (context) => {
    if (!isSameOrigin(context.req)) return problemResponse("forbidden", "the request was sent by another page");
    const request = parseLoginRequest(context.req.url);
    if (signedInName(context) === null) return signInForm(context, pathOf(context));
    const hash = sessions.tokenHashOf(readCookie(context, "skerry-session") ?? "");
    if (hash === null) return askProvider(context, pathOf(context));
    return giveCode(context, request, codes, (origin) => sessions.startWithTokenHash(hash, origin, request.machine));
  });
  app.post("/login/command/session", limitBody(BODY_MAX_BYTES), async (context) => {
    const body = parseJsonBody(await context.req.text(), 'send {"code": "...", "verifier": "..."}');
    const { code, verifier } = validate(loginCode, body, "body");
    const secret = await codes.redeem(code, verifier)?.(originOf(context));
    const session = secret == null ? null : await sessions.find(secret, { isUse: false });
    if (secret == null || session === null) {
      const detail = "the code is wrong, too old or was used before, or the person has no access any more";
      return problemResponse("forbidden", detail, { fix: LOGIN_AGAIN });
    }
    const answer: LoginAnswer = { secret, name: session.name };
    return context.json(answer, 200, { "cache-control": "no-store" });
  });
}

/** Returns null if this browser has no session. */
function signedInName(context: Context): string | null {
  const caller = context.get("caller");
  return caller.kind === "person" && caller.session?.by === "session" ? caller.name : null;
}

function pathOf({ req }: Context): string {
  const { pathname, search } = new URL(req.url);
  return pathname + search;
}

/** Makes the browser pass a code to the command, or shows the code if the command has no port. */
export function giveCode(
  context: Context,
  { port, challenge }: LoginRequest,
  codes: LoginCodes,
  start: StartSession,
): Response | Promise<Response> {
  const code = codes.create(challenge, start);
  context.header("cache-control", "no-store");
  if (port === undefined) return context.html(codePage(code));
  return leaveFor(context, `http://127.0.0.1:${port}/${challenge}?code=${code}`);
}

/**
 * Uses the `Refresh` header, because browsers do not follow a redirect to another server after a
 * form was sent.
 */
export function leaveFor(context: Context, address: string): Response | Promise<Response> {
  context.header("refresh", `0; url=${address}`);
  return context.html(leavePage(address));
}

/**
 * `url` is the address of the page that asks the person. Throws `schema` if its query is invalid.
 */
export function parseLoginRequest(url: string): LoginRequest {
  return validate(loginRequest, Object.fromEntries(new URL(url).searchParams), "address");
}
