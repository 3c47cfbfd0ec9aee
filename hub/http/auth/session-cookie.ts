import type { Context } from "hono";
import { deleteCookie, getCookie, setCookie } from "hono/cookie";
import { isPrivateHost } from "../../tls/private-host.ts";
import { callerAddress } from "../origin.ts";

type CookieName = "skerry-session" | "skerry-sign-in";

/**
 * Without TLS, cookies and tokens are allowed only in private networks, because an eavesdropper
 * could copy them.
 */
export function isSafeForSecrets(context: Context): boolean {
  return isSecure(context) || isPrivateHost(callerAddress(context));
}

export function readCookie(context: Context, name: CookieName): string | undefined {
  return isSecure(context) ? getCookie(context, name, "host") : getCookie(context, name);
}

/**
 * The browser sends the cookie when it follows a link from another site, but not with that site's
 * background requests.
 */
export function writeCookie(context: Context, name: CookieName, value: string, maxAgeSeconds: number): void {
  const common = { path: "/", httpOnly: true, sameSite: "Lax", maxAge: maxAgeSeconds } as const;
  setCookie(context, name, value, isSecure(context) ? { ...common, secure: true, prefix: "host" } : common);
}

export function dropCookie(context: Context, name: CookieName): void {
  deleteCookie(context, name, isSecure(context) ? { path: "/", secure: true, prefix: "host" } : { path: "/" });
}

function isSecure({ req }: Context): boolean {
  return req.url.startsWith("https:");
}
