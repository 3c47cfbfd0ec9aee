import { createReadStream, createWriteStream, statSync } from "node:fs";
import { createServer, get, type IncomingMessage, type Server } from "node:http";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { AppError } from "../../../shared/errors.ts";

const SILENCE_MS = 10_000;

export interface Peer {
  host: string;
  port: number;
}

/**
 * Serves the files of a folder by their SHA-256, and offers no listing. `problem` tells the Pod's
 * readiness probe why the copy is incomplete.
 */
export function copyServer(folder: string, problem: () => string | null): Server {
  const server = createServer(({ method, url = "" }, response) => {
    if (url === "/readyz") {
      const text = problem();
      return void response.writeHead(text === null ? 200 : 503).end(`${text ?? "ok"}\n`);
    }
    const file = method === "GET" && /^\/[0-9a-f]{64}$/.test(url) ? join(folder, url) : null;
    const size = file === null ? undefined : statSync(file, { throwIfNoEntry: false })?.size;
    if (file === null || size === undefined) return void response.writeHead(404).end();
    response.writeHead(200, { "content-length": size });
    pipeline(createReadStream(file), response).catch(() => response.destroy());
  });
  server.maxConnections = 64;
  server.timeout = 6 * SILENCE_MS;
  return server;
}

/**
 * Downloads the file with this hash from a peer, without verifying it. Returns false if the peer
 * does not have it. Throws `storage` if there is not enough free space, and other errors if the
 * peer fails.
 */
export async function download(
  peer: Peer,
  hash: string,
  file: string,
  hasFreeSpace: (bytes: number) => boolean,
): Promise<boolean> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = get({ ...peer, path: `/${hash}`, timeout: SILENCE_MS, agent: false }, resolve);
    request.on("timeout", () => request.destroy(new Error("it does not answer"))).on("error", reject);
  });
  try {
    const size = Number(response.headers["content-length"]);
    if (response.statusCode !== 200 || Number.isNaN(size)) return false;
    if (!hasFreeSpace(size)) throw new AppError("storage", "the disk of this node is too full for the copy");
    await pipeline(response, createWriteStream(file, { flush: true }));
    return true;
  } finally {
    response.destroy();
  }
}
