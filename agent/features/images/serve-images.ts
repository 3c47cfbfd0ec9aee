import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { formatError } from "../../../shared/errors.ts";
import { mediaTypeOf } from "../../../shared/images/oci.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { freeBuffersEarly } from "../../../shared/process/free-buffers.ts";
import { type ImageStore, manifestsOf } from "./image-store.ts";

export interface ImageServerDeps {
  store: ImageStore;
  clock: Pick<Clock, "monotonic">;
  log: Log;
  /** This is called for each digest that a runtime asks for. */
  onRequest(digest: string, isStored: boolean): void;
}

const PATH = /^\/v2\/.+\/(manifests|blobs)\/(sha256:[0-9a-f]{64})(?:\?|$)/;
/**
 * A verification is cached for this time. A runtime may give up while a slow machine hashes a large
 * layer, and its next request is then faster.
 */
const VERIFIED_FOR_MS = 600_000;

/**
 * Implements the part of a registry that a container runtime needs to pull by digest. It has no
 * listings and no tags. If it lacks a file, the runtime asks the image's own registry.
 */
export function imageServer({ store, clock, log, onRequest }: ImageServerDeps): Server {
  const checks = new Map<string, { until: number; isIntact: Promise<boolean> }>();
  /**
   * Files are verified before they are served, because a runtime that gets a damaged file asks no
   * other registry.
   */
  const isIntact = async (digest: string): Promise<boolean> => {
    const now = clock.monotonic();
    for (const [known, { until }] of checks) if (until <= now) checks.delete(known);
    if (!store.has(digest)) return false;
    const check = checks.get(digest) ?? { until: now + VERIFIED_FOR_MS, isIntact: store.verify(digest) };
    checks.set(digest, check);
    check.isIntact.catch(() => checks.delete(digest));
    if (await check.isIntact) return true;
    checks.delete(digest);
    log.warn({ digest }, "a file of an image is damaged; downloading it again");
    return false;
  };

  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { method, url = "" } = request;
    if (method !== "GET" && method !== "HEAD") return response.writeHead(405).end();
    const [, kind, digest] = PATH.exec(url) ?? [];
    if (digest === undefined) return url === "/v2/" ? response.writeHead(200).end() : answerLacking(request, response);
    const isStored = await isIntact(digest);
    onRequest(digest, isStored);
    if (!isStored) return answerLacking(request, response);
    // After a failed request for a manifest, containerd requests it as a blob, and still needs its
    // media type.
    const isManifest = store.images().flatMap(manifestsOf).includes(digest);
    if (kind === "manifests" && !isManifest) return answerLacking(request, response);
    const file = store.blobFile(digest);
    const { size } = await stat(file);
    const type = isManifest ? mediaTypeOf(await readFile(file), digest) : "application/octet-stream";
    response.writeHead(200, { "content-type": type, "content-length": size, "docker-content-digest": digest });
    using _ = freeBuffersEarly();
    return method === "HEAD" ? response.end() : await pipeline(createReadStream(file), response);
  };

  const server = createServer((request, response) => {
    answer(request, response).catch((error: unknown) => {
      log.debug({ words: formatError(error) }, "cannot serve a file of an image");
      if (response.headersSent) response.destroy();
      else answerLacking(request, response);
    });
  });
  server.maxConnections = 64;
  return server;
}

/**
 * containerd reports the error of only one host. A "not found" must come from the registry itself,
 * because it makes the site fail, while a broken connection does not.
 *
 * For a GET, containerd reports the error of the first host. For a HEAD, version 1 skips a 404, and
 * version 2 prefers any status to a failed connection (see `remotes/docker` in its source).
 * `holder-pod.ts` recognises these answers in a Pod's status.
 */
function answerLacking({ method, headers }: IncomingMessage, response: ServerResponse): void {
  const [, major] = /^containerd\/v?(\d+)/.exec(headers["user-agent"] ?? "") ?? [];
  if (major === undefined) response.writeHead(404).end();
  else if (method === "GET") response.writeHead(410).end();
  else if (major === "1") response.writeHead(404).end();
  else response.destroy();
}
