import type { ClientRequest, IncomingMessage } from "node:http";
import type { Answer } from "./classify-api-error.ts";
import { KubeError } from "./kube.ts";

export interface RequestLimits {
  /** The timeout covers a whole answer, or only the headers of a stream. */
  timeoutMs: number;
  maxBodyBytes: number;
}

/** The server had closed the idle connection, and never read the request. */
export class StaleConnection extends Error {}

/**
 * Sends a request, and returns the answer whatever its status. Throws `unreachable` if there is no
 * answer, and `server` if the answer is too long. It uses events and one timer, because abort
 * signals and iterators double the time that a thousand requests take.
 */
export function sendRequest(
  request: ClientRequest,
  body: string | undefined,
  host: string,
  limits: RequestLimits,
): Promise<Answer & { warnings: string[] }> {
  return new Promise((resolve, reject) => {
    let hasAnswer = false;
    const timer = setTimeout(() => request.destroy(timeoutError(limits, host)), limits.timeoutMs);
    const fail = (error: Error) => {
      clearTimeout(timer);
      const isStale = !hasAnswer && request.reusedSocket && isConnectionReset(error);
      reject(isStale ? new StaleConnection() : connectionError(error, host));
    };
    request.on("error", fail).on("response", (response) => {
      hasAnswer = true;
      readBody(response, limits.maxBodyBytes, host).then((answerBody) => {
        clearTimeout(timer);
        resolve({ ...readHead(response), warnings: warningsOf(response), body: answerBody });
      }, fail);
    });
    request.end(body);
  });
}

export function readBody(response: IncomingMessage, maxBytes: number, host: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    response.on("error", reject).on("end", () => resolve(Buffer.concat(chunks).toString("utf8")));
    response.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      chunks.push(chunk);
      if (bytes > maxBytes) response.destroy(bodyTooLarge(response, maxBytes, host));
    });
  });
}

export function readHead(response: IncomingMessage): Omit<Answer, "body"> {
  const retryAfter = response.headers["retry-after"];
  return {
    status: response.statusCode ?? 0,
    contentType: response.headers["content-type"] ?? "",
    retryAfter: retryAfter !== undefined && /^\d{1,6}$/.test(retryAfter) ? Number(retryAfter) : undefined,
  };
}

export function timeoutError({ timeoutMs }: RequestLimits, host: string): KubeError {
  const message = `no answer from the API server within ${timeoutMs / 1000} s`;
  return new KubeError("unreachable", message, { status: 0, reason: "Timeout", where: host });
}

export function connectionError(error: unknown, host: string): KubeError {
  if (error instanceof KubeError) return error;
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const message = `no answer from the API server (${code})`;
  return new KubeError("unreachable", message, { status: 0, reason: code, where: host, cause: error });
}

function bodyTooLarge(response: IncomingMessage, maxBytes: number, host: string): KubeError {
  const status = response.statusCode ?? 0;
  return new KubeError("server", `the API server sent more than ${maxBytes} bytes`, {
    status,
    reason: "",
    where: host,
  });
}

function isConnectionReset(error: NodeJS.ErrnoException): boolean {
  return error.code === "ECONNRESET" || error.code === "EPIPE";
}

/**
 * Returns the texts of headers such as `Warning: 299 - "text"`. Node reads headers as Latin-1, but
 * the server sends UTF-8.
 */
function warningsOf(response: IncomingMessage): string[] {
  const lines = response.headersDistinct["warning"];
  if (lines === undefined) return [];
  const line = Buffer.from(lines.join(", "), "latin1").toString("utf8");
  return [...line.matchAll(/\b\d{3} \S+ "((?:[^"\\]|\\.)*)"/g)].map((match) =>
    (match[1] ?? "").replace(/\\(.)/g, "$1"),
  );
}
