import { timingSafeEqual } from "node:crypto";
import type { HonoRequest } from "hono";
import { sha256Hex } from "../../shared/crypto/sha256.ts";

/** Returns the host names that a request may use, which are the loopback names and `more`. */
export function allowedHosts(more: readonly string[]): ReadonlySet<string> {
  return new Set(["127.0.0.1", "localhost", "[::1]", ...more]);
}

export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  "content-security-policy":
    "default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  // Without TLS, only `Origin` says from which page a form comes, and `no-referrer` would hide it.
  "referrer-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
};

/**
 * Prevents DNS rebinding. A web page that points its own name at this address still sends that name
 * in the Host header. The port is ignored, because it may be forwarded.
 */
export function isAllowedHost(header: string | undefined, names: ReadonlySet<string>): boolean {
  return header !== undefined && names.has(hostName(header));
}

/** Returns the `Host` header without its port. */
export function hostName(header: string): string {
  return header.toLowerCase().replace(/:\d+$/, "");
}

/**
 * Returns true if the request comes from a page of this hub. A cookie does not prove that, because
 * browsers also send cookies with requests from other pages.
 */
export function isSameOrigin(request: HonoRequest): boolean {
  const site = request.header("sec-fetch-site");
  if (site !== undefined) return site === "same-origin";
  const origin = request.header("origin") ?? "";
  return URL.canParse(origin) && new URL(origin).host === request.header("host");
}

export function hasToken(authorization: string | undefined, token: string): boolean {
  const given = bearerToken(authorization);
  return given !== undefined && areEqualSecrets(given, token);
}

export function bearerToken(authorization: string | undefined): string | undefined {
  return /^Bearer +(\S+)$/i.exec(authorization ?? "")?.[1];
}

/** Compares in constant time. It compares hashes, because `timingSafeEqual` needs equal lengths. */
export function areEqualSecrets(a: string, b: string): boolean {
  return timingSafeEqual(Buffer.from(sha256Hex(a)), Buffer.from(sha256Hex(b)));
}

/**
 * Returns the header that identifies the caller. A `Basic` password is accepted only for reading,
 * because browsers also send it when another web page makes the request.
 */
export function loginOf(request: HonoRequest): string | undefined {
  const given = request.header("authorization");
  const [, pair] = /^Basic +(\S+)$/i.exec(given ?? "") ?? [];
  if (pair === undefined || request.method !== "GET") return given;
  const [, token = ""] = /:(.*)$/s.exec(Buffer.from(pair, "base64").toString()) ?? [];
  return `Bearer ${token}`;
}
