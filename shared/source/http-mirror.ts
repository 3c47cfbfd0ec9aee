import { challengeNonce } from "../crypto/site-login.ts";
import { AppError } from "../errors.ts";
import type { Connector } from "../http/connect.ts";
import {
  DEFAULT_MINIMUM_RATE,
  HttpClient,
  type HttpResponse,
  readBody,
  statusError,
  type TransferRate,
} from "../http/http-client.ts";
import { retryAfterOf } from "../http/retry-after.ts";
import { authorizationHeader, type HttpAuth, splitCredentials } from "../http/source-address.ts";
import { VERSION } from "../version.ts";
import type { MirrorFiles } from "./mirror-files.ts";
import { INDEX_MAX_BYTES, type MirrorIndex, mirrorPath, readIndex } from "./mirror-layout.ts";
import { mirrorSource } from "./mirror-source.ts";
import { type AskForFile, smallFilesFirst } from "./small-files-first.ts";
import type { Source } from "./source.ts";

export interface HttpMirrorOptions {
  /**
   * The address of the folder that contains `index.zst`, such as `https://host/path`. Credentials
   * in it are sent, but never displayed.
   */
  url: string;
  /** Used if `url` has no credentials. */
  auth?: HttpAuth;
  /** Certificate authorities, as PEM. They replace the authorities that Node trusts. */
  ca?: string;
  /** See `HttpClientOptions`. */
  pins?: string;
  /**
   * Signs the nonce that a hub sends with a 401. Returns the `Authorization` header, which is
   * reused until the hub sends a new challenge.
   */
  login?(nonce: string, host: string): string;
  /** Requests a file over the MQTT connection to the hub. This is tried before HTTP. */
  askForFile?: AskForFile;
  connector?: Connector;
  /** A connection counts as lost after this many ms without data. The default is 30 s. */
  idleTimeoutMs?: number;
  minimumRate?: TransferRate;
}

/**
 * How many times in a row a download is resumed after an attempt that delivered fewer bytes than
 * the minimum rate requires.
 */
const MAX_ATTEMPTS_WITHOUT_PROGRESS = 3;
/** Lets the logs of a web server tell sites from other clients. */
const USER_AGENT = `skerry-agent/${VERSION}`;
/**
 * Unused response bodies up to this size are read to their end, so that the connection can be used
 * again.
 */
const DRAIN_MAX_BYTES = 64 * 1024;

/**
 * A `Source` that reads a mirror from a web server. An interrupted download is resumed where it
 * stopped.
 */
export function httpMirrorSource(options: HttpMirrorOptions): Source {
  const { url, auth = options.auth } = splitCredentials(options.url);
  const { ca, pins, login, askForFile, connector, minimumRate, idleTimeoutMs = 30_000 } = options;
  const client = new HttpClient({
    url,
    idleTimeoutMs,
    ...(auth !== undefined && { authorization: authorizationHeader(auth) }),
    ...(ca !== undefined && { ca }),
    ...(pins !== undefined && { pins }),
    connector,
    ...(minimumRate !== undefined && { minimumRate }),
  });
  const files = new HttpFiles(client, url, login);
  const byHttp: MirrorFiles = {
    address: url,
    index: () => files.index(),
    open: (path, maxBytes, start) => files.open(path, maxBytes, start),
    close: async () => client.close(),
  };
  return mirrorSource(askForFile === undefined ? byHttp : smallFilesFirst(byHttp, askForFile));
}

class HttpFiles {
  readonly #client: HttpClient;
  readonly #url: string;
  /** The last index, with the headers that ask whether it has changed. */
  #lastIndex: { index: MirrorIndex; condition: Record<string, string> } | null = null;
  /**
   * After a successful poll, this site may read the mirror, so 403 can only mean that a file does
   * not exist.
   */
  #mayRead = false;
  readonly #login: HttpMirrorOptions["login"];
  #authorization: { authorization?: string } = {};

  constructor(client: HttpClient, url: string, login: HttpMirrorOptions["login"]) {
    this.#client = client;
    this.#url = url;
    this.#login = login;
  }

  async index(): Promise<MirrorIndex> {
    this.#mayRead = false;
    const response = await this.#get(mirrorPath.index, INDEX_MAX_BYTES, this.#lastIndex?.condition);
    if (response.status === 304 && this.#lastIndex !== null) {
      await drain(response);
      this.#mayRead = true;
      return this.#lastIndex.index;
    }
    if (response.status !== 200) throw await this.#responseError(response, mirrorPath.index);
    const { etag, "last-modified": modified } = response.headers;
    const body = await readBody(response).catch((error: unknown) => {
      throw this.#withAddress(mirrorPath.index, error);
    });
    const index = readIndex(body);
    if (etag !== undefined) this.#lastIndex = { index, condition: { "if-none-match": etag } };
    else if (modified !== undefined) this.#lastIndex = { index, condition: { "if-modified-since": modified } };
    else this.#lastIndex = null;
    this.#mayRead = true;
    return index;
  }

  async open(path: string, maxBytes: number, start = 0): Promise<AsyncIterable<Uint8Array> | null> {
    // S3, CloudFront and Google Cloud Storage answer 403 for a missing file if the reader may not
    // list the bucket.
    const range = start === 0 ? {} : { range: `bytes=${start}-` };
    const response = await this.#get(path, maxBytes, range, this.#mayRead ? [403] : []);
    if (response.status === 200 || response.status === 206) return this.#readResuming(path, maxBytes, response, start);
    const error = await this.#responseError(response, path);
    // The status 416 means that the file has no bytes after `start`.
    if (response.status === 416 && start > 0) return (async function* () {})();
    if (response.status === 403 || error.code === "not-found") return null;
    throw error;
  }

  async *#readResuming(path: string, maxBytes: number, first: HttpResponse, start: number): AsyncGenerator<Uint8Array> {
    const version = validator(first);
    let received = start;
    let attemptsWithoutProgress = 0;
    for (let response = first; ;) {
      const before = received;
      try {
        for await (const chunk of this.#bytesFrom(response, received, path)) {
          received += chunk.length;
          yield chunk;
        }
        return;
      } catch (error) {
        attemptsWithoutProgress = received - before >= DEFAULT_MINIMUM_RATE.bytes ? 0 : attemptsWithoutProgress + 1;
        const isInterrupted = error instanceof AppError && error.code === "unreachable";
        if (!isInterrupted || version === undefined || attemptsWithoutProgress > MAX_ATTEMPTS_WITHOUT_PROGRESS)
          throw this.#withAddress(path, error);
      }
      response = await this.#get(path, maxBytes, { range: `bytes=${received}-`, "if-range": version });
      if (response.status !== 206 && response.status !== 200) throw await this.#responseError(response, path);
      if (validator(response) === version) continue;
      await drain(response);
      throw new AppError("unreachable", "the file changed during the download", { where: path });
    }
  }

  /**
   * Yields the bytes from `start` on. A server without support for ranges sends the whole file
   * again, so the beginning is skipped.
   */
  async *#bytesFrom({ status, headers, body }: HttpResponse, start: number, path: string): AsyncGenerator<Uint8Array> {
    let skip = status === 206 ? 0 : start;
    if (status === 206 && !headers["content-range"]?.startsWith(`bytes ${start}-`)) {
      throw new AppError("malformed", "the server sends another range than the requested one", { where: path });
    }
    for await (const chunk of body) {
      const rest = chunk.subarray(skip);
      skip -= chunk.length - rest.length;
      if (rest.length > 0) yield rest;
    }
  }

  async #get(
    path: string,
    maxBytes: number,
    headers: Record<string, string> = {},
    expects: readonly number[] = [],
  ): Promise<HttpResponse> {
    const request = () =>
      this.#client.request({
        url: `${this.#url}/${path.split("/").map(encodeURIComponent).join("/")}`,
        headers: { "user-agent": USER_AGENT, ...headers, ...this.#authorization },
        expects: this.#login === undefined ? expects : [...expects, 401],
        maxBytes: Math.max(maxBytes, DRAIN_MAX_BYTES),
      });
    try {
      const response = await request();
      return response.status === 401 ? await this.#logIn(response, request) : response;
    } catch (error) {
      throw this.#withAddress(path, error);
    }
  }

  async #logIn(refused: HttpResponse, request: () => Promise<HttpResponse>): Promise<HttpResponse> {
    await drain(refused);
    const nonce = challengeNonce(refused.headers["www-authenticate"]);
    if (nonce === null)
      throw new AppError("unreachable", "the server answers 401, and is not a hub that sites can open");
    this.#authorization = { authorization: this.#login?.(nonce, new URL(this.#url).hostname) ?? "" };
    const response = await request();
    if (response.status !== 401) return response;
    await drain(response);
    throw new AppError("unreachable", "the hub does not know the report key of this site", {
      fix: "sign a site record with this key, and publish it",
    });
  }

  async #responseError(response: HttpResponse, path: string): Promise<AppError> {
    await drain(response);
    const { code, message } = statusError(response.status, "such file");
    return new AppError(code, message, { where: `${this.#url}/${path}`, cause: retryAfterOf(response) });
  }

  #withAddress(path: string, error: unknown): unknown {
    if (!(error instanceof AppError) || error.where !== undefined) return error;
    const { code, message, fix } = error;
    return new AppError(code, message, { where: `${this.#url}/${path}`, cause: error, fix });
  }
}

/**
 * Two responses with the same validator have the same bytes. A weak ETag does not promise that (RFC
 * 9110, 13.1.5).
 */
function validator({ headers }: HttpResponse): string | undefined {
  const { etag, "last-modified": modified } = headers;
  return etag === undefined || etag.startsWith("W/") ? modified : etag;
}

async function drain({ body }: HttpResponse): Promise<void> {
  let size = 0;
  for await (const chunk of body) {
    size += chunk.length;
    if (size > DRAIN_MAX_BYTES) return;
  }
}
