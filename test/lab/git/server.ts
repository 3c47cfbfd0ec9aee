/** A Git server: `git http-backend` over HTTP, with faults. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { gunzipSync } from "node:zlib";
import { azureListing, azureRefusal } from "./azure.ts";
import { type CgiResponse, parseCgi } from "./cgi.ts";

export interface GitFaults {
  /** All connections are closed without an answer, but those to `/faults`. */
  cut: boolean;
  /** A response with a pack ends after so many bytes, with a valid end. */
  truncate: number | null;
  /** A response with a pack is cut off after so many bytes. */
  reset: number | null;
  /** In a response with a pack, all later bytes are zeros. */
  garble: number | null;
  /** Delay of each answer, ms. */
  slow: number;
}

export interface GitServer {
  /** Without a final slash. A repository is at `<url>/<folder>`. */
  url: string;
  faults: GitFaults;
  /** The requests so far. */
  served: { requests: number; bytes: number };
  stop(): Promise<void>;
}

export interface GitServerOptions {
  root: string;
  /** Default: 127.0.0.1. */
  host?: string;
  port?: number;
  /** PEM. The server then uses HTTPS. */
  tls?: { key: string; cert: string };
  /** Accepted `Authorization` headers. Without them, no login is needed. */
  allowed?: readonly string[];
  /** Without protocol 2. */
  old?: boolean;
  /** Answers as Azure DevOps does. */
  azure?: boolean;
}

/** Serves the bare repositories in the folder `root`. */
export async function startGitServer(options: GitServerOptions): Promise<GitServer> {
  const faults: GitFaults = { cut: false, truncate: null, reset: null, garble: null, slow: 0 };
  const served = { requests: 0, bytes: 0 };
  const listener: RequestListener = (request, response) => {
    if (options.allowed?.includes(request.headers.authorization ?? "") === false) {
      response.writeHead(401, { "www-authenticate": 'Basic realm="lab"' }).end();
      return;
    }
    if (options.old || options.azure) delete request.headers["git-protocol"];
    serve(options, request, response, faults, served).catch(() => response.destroy());
  };
  const server = options.tls === undefined ? createServer(listener) : createSecureServer(options.tls, listener);
  // As nginx. With the 5 s of Node, the number of connections would depend on the load.
  server.keepAliveTimeout = 75_000;
  const { host = "127.0.0.1" } = options;
  server.listen(options.port ?? 0, host);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return {
    url: `http${options.tls === undefined ? "" : "s"}://${host}:${port}`,
    faults,
    served,
    stop: async () => {
      server.close();
      server.closeAllConnections();
      await once(server, "close");
    },
  };
}

async function serve(
  { root, azure = false }: GitServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
  faults: GitFaults,
  served: GitServer["served"],
): Promise<void> {
  if (faults.cut && request.url !== "/lab/faults") {
    request.socket.destroy();
    return;
  }
  const body = Buffer.concat(await request.toArray());
  if (request.url === "/lab/faults" && request.method === "POST") {
    Object.assign(faults, JSON.parse(body.toString()));
    response.end();
    return;
  }
  await new Promise((resolve) => setTimeout(resolve, faults.slow));
  const refusal = azure && request.url?.endsWith("/git-upload-pack") === true ? azureRefusal(body) : null;
  if (refusal !== null) {
    response.writeHead(400, { "content-type": "text/plain" }).end(refusal);
    return;
  }
  const answer = await httpBackend(root, request, body);
  if (azure && request.method === "GET") answer.body = azureListing(answer.body);
  served.requests += 1;
  served.bytes += answer.body.length;
  response.writeHead(answer.status, answer.headers);
  if (!wantsPack(request, body)) {
    response.end(answer.body);
  } else if (faults.reset !== null) {
    response.write(answer.body.subarray(0, faults.reset), () => request.socket.destroy());
  } else if (faults.garble !== null) {
    response.end(Buffer.from(answer.body).fill(0, faults.garble));
  } else {
    response.end(answer.body.subarray(0, faults.truncate ?? answer.body.length));
  }
}

function wantsPack(request: IncomingMessage, body: Buffer): boolean {
  if (request.url?.endsWith("/git-upload-pack") !== true) return false;
  return (request.headers["content-encoding"] === "gzip" ? gunzipSync(body) : body).includes("want ");
}

async function httpBackend(root: string, request: IncomingMessage, body: Buffer): Promise<CgiResponse> {
  const url = new URL(request.url ?? "/", "http://lab");
  const header = (name: string) => String(request.headers[name] ?? "");
  const child = spawn("git", ["-c", "http.receivepack=true", "-c", "safe.directory=*", "http-backend"], {
    env: {
      PATH: process.env["PATH"],
      GIT_PROJECT_ROOT: root,
      GIT_HTTP_EXPORT_ALL: "1",
      GIT_PROTOCOL: header("git-protocol"),
      PATH_INFO: decodeURIComponent(url.pathname),
      QUERY_STRING: url.search.slice(1),
      REQUEST_METHOD: request.method,
      CONTENT_TYPE: header("content-type"),
      CONTENT_LENGTH: String(body.length),
      HTTP_CONTENT_ENCODING: header("content-encoding"),
      REMOTE_ADDR: "127.0.0.1",
    },
    stdio: ["pipe", "pipe", "ignore"],
  });
  // The backend does not read the body of a request that it refuses.
  child.stdin.on("error", () => {});
  child.stdin.end(body);
  return parseCgi(Buffer.concat(await child.stdout.toArray()));
}
