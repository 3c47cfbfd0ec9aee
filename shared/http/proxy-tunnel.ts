/**
 * Sends the CONNECT method (RFC 9110, 9.3.6). Node's HTTP parser is not used, because it refuses
 * answers of real proxies that curl accepts, such as lines without CR or a repeated Content-Length.
 */
import type { Socket } from "node:net";
import { inTime, type StepOptions } from "./connection-step.ts";
import { proxyAuthorization } from "./proxy.ts";
import { portOf } from "./tcp-connection.ts";
import { USER_AGENT } from "./user-agent.ts";

interface TunnelAnswer {
  status: number;
  /** The values of all `Proxy-Authenticate` headers. */
  challenge: string | undefined;
}

const MAX_ANSWER_LENGTH = 65_536;
const ANSWER = /^HTTP\/\d(?:\.\d)? +([2-5]\d\d)\b/;
const HEAD_END = /\r?\n\r?\n/;

/** After a status of 2xx, `socket` is the tunnel. Otherwise the caller must destroy it. */
export function requestTunnel(socket: Socket, proxy: URL, url: URL, options: StepOptions): Promise<TunnelAnswer> {
  const target = `${url.hostname}:${portOf(url)}`;
  const headers = Object.entries({ host: target, ...USER_AGENT, ...proxyAuthorization(proxy) });
  socket.write([`CONNECT ${target} HTTP/1.1`, ...headers.map((header) => header.join(": ")), "", ""].join("\r\n"));
  return inTime(readAnswer(socket), options, () => new Error(`it sends nothing for ${options.silenceMs / 1000} s`));
}

function readAnswer(socket: Socket): Promise<TunnelAnswer> {
  const { promise, resolve, reject } = Promise.withResolvers<TunnelAnswer>();
  let text = "";
  const onData = (chunk: Buffer): void => {
    text += chunk.toString("latin1");
    if (!"HTTP/".startsWith(text.slice(0, 5)) || text.length > MAX_ANSWER_LENGTH)
      return reject(new Error("it does not answer like an HTTP proxy"));
    const answer = finalAnswer(text);
    if (answer === null) return;
    socket.off("data", onData).pause();
    resolve(answer);
  };
  socket.on("data", onData).on("error", reject);
  socket.once("close", () => reject(new Error("the connection was closed")));
  return promise;
}

/** Returns null until the headers are complete. Answers with a status of 1xx are skipped. */
function finalAnswer(text: string): TunnelAnswer | null {
  for (const head of text.split(HEAD_END).slice(0, -1)) {
    const [, status] = ANSWER.exec(head) ?? [];
    const challenge = head.match(/(?<=^proxy-authenticate:).*/gim)?.join();
    if (status !== undefined) return { status: Number(status), challenge };
  }
  return null;
}
