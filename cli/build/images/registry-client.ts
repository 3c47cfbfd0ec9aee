/**
 * This client resolves image tags to digests and reads images, with the OCI distribution API v2.
 */

import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError, subcodeOf } from "../../../shared/errors.ts";
import { systemCode } from "../../../shared/http/explain-failure.ts";
import { HttpClient, type HttpResponse, readBody } from "../../../shared/http/http-client.ts";
import { authorizationHeader } from "../../../shared/http/source-address.ts";
import { MANIFEST_TYPES } from "../../../shared/images/oci.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { withDetails } from "../../error-details.ts";
import { trustSystemAuthorities } from "../../system-authorities.ts";
import { RateLimit } from "./rate-limit.ts";
import { findRegistryLogin, type RegistryLogin } from "./registry-login.ts";

const IDLE_TIMEOUT_MS = 30_000;
const MAX_REDIRECTS = 5;
const REDIRECTS = [301, 302, 303, 307, 308];
const MANIFEST_MAX_BYTES = 4 * 1024 * 1024;
const REASON_MAX_CHARS = 500;
const TAGS_PER_PAGE = 1000;
const MAX_TAG_PAGES = 1000;

export interface ImageReference {
  host: string;
  repository: string;
  tag: string;
}

/**
 * Uses the defaults `docker.io/library/` and `latest`. Returns null if the text is not an image.
 */
export function parseImageReference(image: string): ImageReference | null {
  const [, name, tag = "latest"] = /^([a-zA-Z0-9._:/[\]-]+?)(?::(\w[\w.-]{0,127}))?$/.exec(image) ?? [];
  if (name === undefined) return null;
  const slash = name.indexOf("/");
  const first = name.slice(0, Math.max(slash, 0));
  const hasHost = /[.:]/.test(first) || first === "localhost";
  const host = hasHost && first !== "docker.io" ? first : "registry-1.docker.io";
  const path = hasHost ? name.slice(slash + 1) : name;
  const repository = host === "registry-1.docker.io" && !path.includes("/") ? `library/${path}` : path;
  const isValid = repository.split("/").every((part) => /^[a-z0-9]+(?:(?:\.|_{1,2}|-+)[a-z0-9]+)*$/.test(part));
  return isValid ? { host, repository, tag } : null;
}

/** Guides and templates use names that RFC 2606 reserves for examples. No registry has them. */
export function isExampleImage(image: string): boolean {
  return /(?:^|\.)example(?:\.(?:com|net|org))?(?::\d+)?$/.test(parseImageReference(image)?.host ?? "");
}

/** Holds the registry's answer after all redirects. */
interface RegistryResponse {
  status: number;
  headers: HttpResponse["headers"];
  bytes: Buffer;
  /** This is set instead of `bytes` if the caller asked for a stream. */
  body?: HttpResponse["body"];
  host: string;
  /** Is true if the request carried the user's login. */
  loggedIn: boolean;
}

/** The client uses the user's proxy and Docker logins. */
export class RegistryClient {
  readonly #env: Readonly<Record<string, string | undefined>>;
  readonly #hosts = new Map<string, HttpClient>();
  readonly #limits = new Map<string, RateLimit>();
  readonly #logins = new Map<string, Promise<RegistryLogin | null>>();
  /** A token is used again for its repository, which saves two requests each time. */
  readonly #authorizations = new Map<string, Authorization>();

  constructor(env: Readonly<Record<string, string | undefined>>) {
    this.#env = env;
  }

  close(): void {
    for (const host of this.#hosts.values()) host.close();
  }

  /** Throws `not-found` if the image does not exist, or if the user may not read it. */
  async resolveDigest(image: string): Promise<string> {
    const name = parseImageReference(image);
    if (name === null) {
      throw new AppError("malformed", `${image} is not the name of an image`, {
        fix: "if the name has a variable, add the digest yourself: repository:${TAG}@sha256:...",
      });
    }
    const url = `${schemeOf(name.host)}://${name.host}/v2/${name.repository}/manifests/${name.tag}`;
    const response = await this.#head(url, name);
    requireFound(response, image, url);
    const digestHeader = response.headers["docker-content-digest"];
    if (digestHeader === undefined) {
      const manifest = await this.#get("GET", url, name);
      requireFound(manifest, image, url);
      return `sha256:${sha256Hex(manifest.bytes)}`;
    }
    if (typeof digestHeader === "string" && /^sha256:[0-9a-f]{64}$/.test(digestHeader)) return digestHeader;
    const shown = String(digestHeader).slice(0, 100);
    throw new AppError("malformed", `the registry has no SHA-256 digest of ${image}, but ${shown}`, { where: url });
  }

  /** Throws `not-found` unless the registry still gives out this digest. */
  async requireDigest(image: string, digest: string): Promise<void> {
    const name = parseImageReference(image);
    if (name === null) throw new AppError("malformed", `${image} is not the name of an image`);
    const url = `${schemeOf(name.host)}://${name.host}/v2/${name.repository}/manifests/${digest}`;
    const response = await this.#head(url, name);
    requireFound(response, `${image}@${digest}`, url);
  }

  /** Returns all tags of an image, from all pages of the list. */
  async listTags(image: string): Promise<string[]> {
    const name = parseImageReference(image);
    if (name === null) throw new AppError("malformed", `${image} is not the name of an image`);
    const first = `${schemeOf(name.host)}://${name.host}/v2/${name.repository}/tags/list?n=${TAGS_PER_PAGE}`;
    const tags: string[] = [];
    let url = new URL(first);
    for (let page = 0; page < MAX_TAG_PAGES; page += 1) {
      const response = await this.#get("GET", url.href, name);
      requireFound(response, image, url.href);
      tags.push(...parseTags(response.bytes, url.href));
      const [, next] = /<([^>]+)>\s*;\s*rel="?next/.exec(String(response.headers["link"] ?? "")) ?? [];
      if (next === undefined) return tags;
      url = new URL(next, url);
      requireTls(url);
    }
    throw new AppError("too-large", `the tags of ${image} have more than ${MAX_TAG_PAGES} pages`, { where: first });
  }

  /** Streams a manifest, config or layer. The caller must verify the bytes. */
  async openPart(
    image: string,
    kind: "manifests" | "blobs",
    { digest, size }: { digest: string; size: number },
  ): Promise<AsyncIterable<Uint8Array>> {
    const name = parseImageReference(image);
    if (name === null) throw new AppError("malformed", `${image} is not the name of an image`);
    const url = `${schemeOf(name.host)}://${name.host}/v2/${name.repository}/${kind}/${digest}`;
    const response = await this.#get("GET", url, name, Math.max(size, MANIFEST_MAX_BYTES));
    if (response.body !== undefined) return response.body;
    throw partError(response, image, url);
  }

  /** Asks once and without a login. Returns no headers if the server does not answer. */
  async headersAt(url: string): Promise<HttpResponse["headers"]> {
    try {
      return (await this.#host(new URL(url)).request({ method: "HEAD", url, maxBytes: MANIFEST_MAX_BYTES })).headers;
    } catch {
      return {};
    }
  }

  /** Registries do not count HEAD as a pull, but only the answer to GET has a refusal's reason. */
  async #head(url: string, name: ImageReference): Promise<RegistryResponse> {
    const response = await this.#get("HEAD", url, name);
    return [200, 401, 404].includes(response.status) ? response : await this.#get("GET", url, name);
  }

  /** Follows redirects. Credentials are sent only to the host that asked for them. */
  async #get(
    method: "HEAD" | "GET",
    first: string,
    name: ImageReference,
    streamed?: number,
  ): Promise<RegistryResponse> {
    let url = new URL(first);
    const scope = (): string => `${url.origin} ${name.repository}`;
    const earlier = this.#authorizations.get(scope()) ?? null;
    let authorization = earlier;
    for (let redirects = 0; redirects <= MAX_REDIRECTS;) {
      const headers = { accept: MANIFEST_TYPES, ...(authorization !== null && { authorization: authorization.value }) };
      const response = await this.#request(url, { method, headers }, streamed);
      const { status, headers: responseHeaders } = response;
      const { location } = responseHeaders;
      if (REDIRECTS.includes(status) && location !== undefined) {
        const next = new URL(location, url);
        requireTls(next);
        if (next.origin !== url.origin) authorization = null;
        url = next;
        redirects += 1;
        continue;
      }
      // An earlier token may have expired.
      const next: Authorization | null =
        status === 401 && (authorization === null || authorization === earlier)
          ? await this.#authorization(responseHeaders, url, name)
          : null;
      if (next === null) {
        return { ...response, host: url.host, loggedIn: authorization?.byLogin === true };
      }
      authorization = next;
      this.#authorizations.set(scope(), next);
    }
    throw new AppError("unreachable", `the registry redirects more than ${MAX_REDIRECTS} times`, { where: first });
  }

  /** Returns the credentials that a host asks for, or null if there are none. */
  async #authorization(
    { "www-authenticate": challenge = "" }: HttpResponse["headers"],
    { host }: URL,
    name: ImageReference,
  ) {
    const login = await this.#login(host);
    const [, bearer] = /\bbearer\s+(.*)$/is.exec(challenge) ?? [];
    if (bearer !== undefined) return this.#token(bearer, login, host, name);
    if (login === null || !("user" in login) || !/\bbasic\b/i.test(challenge)) return null;
    return { value: basicAuth(login), byLogin: true };
  }

  /** See https://distribution.github.io/distribution/spec/auth/token */
  async #token(
    challenge: string,
    login: RegistryLogin | null,
    host: string,
    { repository }: ImageReference,
  ): Promise<Authorization | null> {
    const part = (key: string) => new RegExp(`\\b${key}="([^"]*)"`, "i").exec(challenge)?.[1];
    const realm = part("realm") ?? "";
    if (!URL.canParse(realm)) return null;
    const url = new URL(realm);
    requireTls(url);
    const query = new URLSearchParams({
      ...(part("service") !== undefined && { service: part("service") ?? "" }),
      scope: part("scope") ?? `repository:${repository}:pull`,
    });
    const form = { "content-type": "application/x-www-form-urlencoded" };
    let response: { status: number; bytes: Buffer };
    if (login !== null && "identityToken" in login) {
      query.set("grant_type", "refresh_token");
      query.set("client_id", "skerry");
      query.set("refresh_token", login.identityToken);
      response = await this.#request(url, { method: "POST", headers: form, body: Buffer.from(query.toString()) });
    } else {
      for (const [key, value] of query) url.searchParams.set(key, value);
      response = await this.#request(url, { headers: login === null ? {} : { authorization: basicAuth(login) } });
    }
    if (login !== null && [400, 401, 403].includes(response.status)) {
      throw new AppError(
        "config",
        `the registry ${host} rejects the login that Docker has stored${reasonIn(response.bytes)}`,
        {
          where: url.origin,
          fix: `run \`docker login ${shellLine(host)}\` again`,
        },
      );
    }
    if (response.status >= 500) {
      const message = `the token service of ${host} answers HTTP ${response.status}${reasonIn(response.bytes)}`;
      throw new AppError("unreachable", message, { where: url.origin, fix: "try later" });
    }
    const token = response.status === 200 ? parseToken(response.bytes) : undefined;
    return token === undefined ? null : { value: `Bearer ${token}`, byLogin: login !== null };
  }

  #login(host: string): Promise<RegistryLogin | null> {
    const known = this.#logins.get(host) ?? findRegistryLogin(host, this.#env);
    this.#logins.set(host, known);
    return known;
  }

  /** If `streamed` is set, a successful answer is returned unread, and may have that many bytes. */
  async #request(
    url: URL,
    request: { method?: "HEAD" | "GET" | "POST"; headers: Readonly<Record<string, string>>; body?: Buffer },
    streamed?: number,
  ): Promise<Omit<RegistryResponse, "host" | "loggedIn">> {
    const expects = [...REDIRECTS, 401, 403];
    const limit = this.#limits.get(url.host) ?? new RateLimit(url.host);
    this.#limits.set(url.host, limit);
    const send = async (): Promise<Omit<RegistryResponse, "host" | "loggedIn">> => {
      const options = { ...request, url: url.href, maxBytes: streamed ?? MANIFEST_MAX_BYTES, expects };
      const response = await this.#host(url).request(options);
      if (streamed !== undefined && response.status === 200) return { ...response, bytes: Buffer.alloc(0) };
      return { status: response.status, headers: response.headers, bytes: Buffer.from(await readBody(response)) };
    };
    try {
      return await limit.send(send);
    } catch (error) {
      const plain = withoutTls(url, error);
      if (plain !== null) return await this.#request(plain, request, streamed);
      throw withDetails(error, { where: `${url.origin}${url.pathname}` });
    }
  }

  /** Like Docker, the client uses no proxy for a registry on this machine. */
  #host(url: URL): HttpClient {
    const proxy = isLocal(url.host) || url.hostname.endsWith(".localhost") ? {} : this.#env;
    if (url.protocol === "https:") trustSystemAuthorities();
    const host =
      this.#hosts.get(url.origin) ?? new HttpClient({ url: url.origin, proxy, idleTimeoutMs: IDLE_TIMEOUT_MS });
    this.#hosts.set(url.origin, host);
    return host;
  }
}

interface Authorization {
  /** This is the value of the `Authorization` header. */
  value: string;
  byLogin: boolean;
}

function basicAuth({ user, password }: { user: string; password: string }): string {
  return authorizationHeader({ basic: { user, password } });
}

function schemeOf(host: string): string {
  return isLocal(host) ? "http" : "https";
}

function isLocal(host: string): boolean {
  return /^(?:localhost|127\.0\.0\.1|\[::1\])(?::\d+)?$/.test(host);
}

/**
 * The registry of k3d has a name below `localhost` and no TLS, and not every system resolves such
 * names. The second attempt goes to `localhost` itself, so no DNS server can send it elsewhere.
 */
function withoutTls({ hostname, port, pathname, search }: URL, error: unknown): URL | null {
  const mayBePlain = subcodeOf(error) === "no-tls" || ["ENOTFOUND", "EAI_AGAIN"].includes(systemCode(error));
  return mayBePlain && hostname.endsWith(".localhost") ? new URL(`http://localhost:${port}${pathname}${search}`) : null;
}

/** Without TLS, somebody else could change the token or the digest. */
function requireTls(url: URL): void {
  if (url.protocol === "https:" || url.protocol === `${schemeOf(url.host)}:`) return;
  throw new AppError("unreachable", "the registry redirects to an address without TLS", { where: url.origin });
}

const LOCAL_IMAGE =
  "an image that you built or loaded on this machine must be pushed to a registry first, as docs/start/local-cluster.md shows";
const ASK_OWNER = "use another image, or ask the registry's administrator to allow this one";

function requireFound({ status, host, loggedIn, bytes }: RegistryResponse, image: string, url: string): void {
  if (status === 200) return;
  const refusal = (message: string, fix: string): AppError =>
    new AppError(codeOf(status), message + reasonIn(bytes), { where: url, fix });
  if (status === 404) throw refusal(`the registry has no ${image} (HTTP 404)`, `correct the tag; ${LOCAL_IMAGE}`);
  if (status === 401 || status === 403) {
    const reason = loggedIn
      ? `the login for ${host} may not read ${image}`
      : `the registry requires a login for ${image}`;
    const fix = `correct the tag, run \`docker login ${shellLine(host)}\`, or write the digest in the manifest`;
    // Docker Hub gives this answer also for a name that it does not know.
    throw refusal(`${reason} (HTTP ${status})`, host === "registry-1.docker.io" ? `${fix}; ${LOCAL_IMAGE}` : fix);
  }
  throw refusal(
    `the registry answers HTTP ${status} for ${image}`,
    codeOf(status) === "unreachable" ? "try later" : ASK_OWNER,
  );
}

function partError({ status, host, bytes }: RegistryResponse, image: string, url: string): AppError {
  const code = codeOf(status);
  const remedy = [401, 403, 404].includes(status)
    ? `push the image again, or run \`docker login ${shellLine(host)}\``
    : ASK_OWNER;
  return new AppError(code, `the registry answers HTTP ${status} for a part of ${image}${reasonIn(bytes)}`, {
    where: url,
    fix: `${code === "unreachable" ? "try later" : remedy}; the same command then goes on`,
  });
}

/** Waiting does not help after a refusal. */
function codeOf(status: number): "not-found" | "unreachable" {
  return status >= 400 && status < 500 && status !== 408 ? "not-found" : "unreachable";
}

/** Returns the registry's own words after a colon, or an empty text if its answer has none. */
function reasonIn(bytes: Buffer): string {
  try {
    const { errors } = JSON.parse(String(bytes)) as { errors: { code?: string; message?: string }[] };
    const words = errors
      .map(({ code, message }) => message || code)
      .join("; ")
      .replaceAll(/[\p{C}\s]+/gu, " ")
      .trim();
    return words === "" ? "" : `: ${words.slice(0, REASON_MAX_CHARS)}`;
  } catch {
    return "";
  }
}

function parseTags(bytes: Buffer, where: string): string[] {
  try {
    const { tags } = JSON.parse(String(bytes)) as { tags: unknown[] | null };
    return (tags ?? []).filter((tag): tag is string => typeof tag === "string" && /^\w[\w.-]{0,127}$/.test(tag));
  } catch (cause) {
    throw new AppError("malformed", "the answer of the registry is not a list of tags", { where, cause });
  }
}

function parseToken(bytes: Buffer): string | undefined {
  try {
    const { token, access_token: accessToken } = JSON.parse(String(bytes)) as Record<string, unknown>;
    return [token, accessToken].find((text): text is string => typeof text === "string" && /^[\x21-\x7e]+$/.test(text));
  } catch {
    return undefined;
  }
}
