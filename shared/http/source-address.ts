import { AppError } from "../errors.ts";

/** Credentials for one server. */
export type HttpAuth = { basic: { user: string; password: string } } | { bearer: string };

/**
 * Returns the reason why a text is not a valid source address, or null if it is valid. For an SSH
 * address, the reason names the HTTPS address to use instead. The part before `@` is never quoted,
 * because it may contain a password.
 */
export function addressProblem(text: string): string | null {
  if (/^https?:\/\/[^\s/?#]+[^\s?#]*$/.test(text)) return null;
  const overHttps = httpsAddressOf(text);
  if (overHttps !== null) return `is an address for SSH, which is not supported: write ${overHttps}`;
  if (/^https?:\/\/[^\s/?#]/.test(text)) return "must not contain spaces, `?` or `#`";
  return "must be an address as in https://example.com/fleet";
}

/** Detects that a URL or SSH address was given where a local file or folder is expected. */
export function looksLikeAddress(text: string): boolean {
  return /^[a-z][a-z\d+.-]+:\/\//i.test(text) || /^[^/@:\s]+@[^/@:\s]+:/.test(text);
}

/**
 * Converts an SSH address to the address for cloning over HTTPS. Returns null for any other text.
 */
export function httpsAddressOf(text: string): string | null {
  const [, host, path] =
    /^ssh:\/\/(?:[^/@\s]*@)?([^/:@\s]+)(?::\d+)?\/([^\s?#]+)$/.exec(text) ??
    /^[^/@:\s]+@([^/@:\s]+):\/?([^\s?#]+)$/.exec(text) ??
    [];
  if (host === undefined || path === undefined) return null;
  const [, organization, project, repository] = /^v3\/([^/]+)\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
  if (host === "ssh.dev.azure.com" && repository !== undefined) {
    return `https://dev.azure.com/${organization}/${project}/_git/${repository}`;
  }
  return `https://${host}/${path}`;
}

/** Separates the credentials from an address. Throws `config` for anything but http(s). */
export function splitCredentials(address: string): { url: string; auth?: HttpAuth } {
  const problem = addressProblem(address);
  if (problem !== null || !URL.canParse(address)) {
    throw new AppError("config", `the address of a source ${problem ?? "cannot be read"}`);
  }
  const url = new URL(address);
  const [user, password] = [decodeURIComponent(url.username), decodeURIComponent(url.password)];
  url.username = "";
  url.password = "";
  const withoutCredentials = { url: url.href.replace(/\/$/, "") };
  return user === "" && password === ""
    ? withoutCredentials
    : { ...withoutCredentials, auth: { basic: { user, password } } };
}

/** Returns the value for the `Authorization` header. */
export function authorizationHeader(auth: HttpAuth): string {
  if ("bearer" in auth) return `Bearer ${auth.bearer}`;
  return `Basic ${Buffer.from(`${auth.basic.user}:${auth.basic.password}`).toString("base64")}`;
}
