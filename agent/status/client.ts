import { request } from "node:http";
import { join } from "node:path";
import type { ApprovalAnswer, ApprovalRequest, Status, VisitAnswer } from "./status.ts";

export function socketPath(dataDir: string): string {
  return join(dataDir, "local", "agent.sock");
}

/** Returns null if no agent runs on this data folder. */
export async function fetchStatus(dataDir: string): Promise<Status | null> {
  const body = await send(dataDir, "GET", "/status.json");
  return body === null ? null : (JSON.parse(body) as Status);
}

/**
 * Fetches the status from the site page at `host:port`, for an agent that cannot create its socket.
 */
export async function fetchPageStatus(listen: string): Promise<Status | null> {
  const url = `http://${listen.replace(/^(?:0\.0\.0\.0|\[::\]):/, "127.0.0.1:")}/status.json`;
  const response = await fetch(url, { signal: AbortSignal.timeout(10_000) }).catch(() => null);
  return response?.ok === true ? ((await response.json().catch(() => null)) as Status | null) : null;
}

/** Makes the agent check its sources now. Returns false if no agent runs. */
export async function requestPull(dataDir: string): Promise<boolean> {
  return (await send(dataDir, "POST", "/pull")) !== null;
}

/** Returns null if no agent answers, or if it cannot store the approval. */
export async function sendApproval(dataDir: string, request: ApprovalRequest): Promise<ApprovalAnswer | null> {
  const body = await send(dataDir, "POST", "/approve", { body: JSON.stringify(request) });
  return body === null ? null : (JSON.parse(body) as ApprovalAnswer);
}

/** Returns null if no agent answers. */
export async function requestVisit(dataDir: string, request: { isLate: boolean }): Promise<VisitAnswer | null> {
  const body = await send(dataDir, "POST", "/visit", { body: JSON.stringify(request), timeout: 60_000 });
  return body === null ? null : (JSON.parse(body) as VisitAnswer);
}

/**
 * Sends a request about this agent's trial to the acting agent. Returns null if there is no answer.
 * The answer may take a while, because the acting agent tries what this agent could not do.
 */
export async function askActingAgent(dataDir: string, request: object): Promise<object | null> {
  const body = await send(dataDir, "POST", "/trial", { body: JSON.stringify(request), timeout: 60_000 });
  return body === null ? null : (JSON.parse(body) as object);
}

function send(
  dataDir: string,
  method: string,
  path: string,
  { body: sentBody, timeout = 10_000 }: { body?: string; timeout?: number } = {},
): Promise<string | null> {
  return new Promise((resolve) => {
    const fail = () => resolve(null);
    const sent = request({ socketPath: socketPath(dataDir), method, path, timeout, agent: false }, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        body += chunk;
      });
      response.once("end", () => resolve((response.statusCode ?? 500) < 300 ? body : null));
      response.once("error", fail);
    });
    sent.once("timeout", () => sent.destroy());
    sent.once("error", fail);
    sent.end(sentBody);
  });
}
