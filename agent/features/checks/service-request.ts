import { get } from "node:http";
import type { Clock } from "../../../shared/ports.ts";

const TIMEOUT_MS = 10_000;
const MAX_BODY_BYTES = 256 * 1024;

interface ServiceRequest {
  ip: string;
  port: number;
  /** This is used only for the `Host` header. */
  name: string;
  path: string;
  readsBody: boolean;
}

type ServiceAnswer = { status: number; body: string } | { problem: string };

/**
 * Sends one GET request, without DNS, proxy or redirects. It opens a new connection, because an old
 * connection could lead to a Pod of the previous version.
 */
export async function askService(
  { ip, port, name, path, readsBody }: ServiceRequest,
  { clock, signal }: { clock: Clock; signal: AbortSignal },
): Promise<ServiceAnswer> {
  const { promise, resolve } = Promise.withResolvers<ServiceAnswer>();
  const onError = ({ code }: NodeJS.ErrnoException): void =>
    resolve({
      problem: `${code?.startsWith("HPE_") ? "sends an answer that is not valid HTTP" : "does not answer"} (${code})`,
    });
  const headers = { host: `${name}:${port}`, "user-agent": "skerry-agent" };
  // The kubelet's probes accept lines that end without CR, so this request does too. The strict
  // parser protects connections with several requests, and this connection has only one.
  const options = { host: ip, port, path, headers, agent: false, signal, insecureHTTPParser: true };
  const request = get(options, (response) => {
    const status = response.statusCode ?? 0;
    if (!readsBody) resolve({ status, body: "" });
    let body = Buffer.alloc(0);
    response.on("error", onError).on("end", () => resolve({ status, body: body.toString("utf8") }));
    response.on("data", (chunk: Buffer) => {
      body = Buffer.concat([body, chunk]);
      if (body.length > MAX_BODY_BYTES) resolve({ problem: `answers with more than ${MAX_BODY_BYTES / 1024} KiB` });
    });
  }).on("error", onError);
  const cancelTimer = clock.after(TIMEOUT_MS, () =>
    resolve({ problem: `does not answer within ${TIMEOUT_MS / 1000} s` }),
  );
  const answer = await promise;
  cancelTimer();
  request.destroy();
  return answer;
}
