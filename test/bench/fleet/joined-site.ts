/**
 * The connections of a joined site. The hub gets the same handshakes and requests as from an agent.
 * But the site checks no certificate and reads no answer: thousands of sites share their cores with
 * the hub.
 */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { Agent, get } from "node:https";
import type { Duplex } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { connect, createSecureContext } from "node:tls";
import { createWebSocketStream, WebSocket } from "ws";
import { FILES_HEADER } from "../../../shared/contract/messages/mirror-file.ts";
import { WEB_SOCKET_ALPN } from "../../../shared/contract/messages/protocol.ts";
import { challengeNonce } from "../../../shared/crypto/site-login.ts";
import { fileId, mirrorPath } from "../../../shared/source/mirror-layout.ts";
import type { FleetSite, SiteMirror } from "./site.ts";

const HOST = "127.0.0.1";
const TLS = { secureContext: createSecureContext(), rejectUnauthorized: false };
/** As after the first failure of an agent's source. */
const RETRY_MS = 1_000;

export function openWebSocket(port: number): Duplex & { offersFiles?: boolean } {
  const options = { ...TLS, ALPNProtocols: WEB_SOCKET_ALPN, perMessageDeflate: false };
  const webSocket = new WebSocket(`wss://${HOST}:${port}/mqtt`, "mqtt", options);
  const stream = createWebSocketStream(webSocket);
  webSocket.once("upgrade", ({ headers }) => Object.assign(stream, { offersFiles: headers[FILES_HEADER] === "1" }));
  webSocket.once("close", () => stream.destroy());
  return stream;
}

/** Resolves when some bytes have gone to the server and back. The connection stays open. */
export async function openBareTls(port: number): Promise<void> {
  const socket = connect({ ...TLS, host: HOST, port });
  socket.write(Buffer.alloc(200));
  await once(socket, "data");
  socket.on("error", () => {});
}

export function siteMirror(site: FleetSite, port: number): SiteMirror {
  // An agent resumes no TLS session, because it checks the certificate of each connection.
  const agent = new Agent({ ...TLS, keepAlive: true, maxCachedSessions: 0 });
  const headers: { authorization?: string } = {};
  const downloaded = new Set<string>();
  let index: { has?: string } = {};
  const request = async (path: string): Promise<IncomingMessage> => {
    const sent = get({ host: HOST, port, path: `/mirror/${path}`, agent, headers });
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    await once(response.resume(), "end");
    return response;
  };
  const readByHttps = async (path: string): Promise<void> => {
    const response = await request(path).catch(() => null);
    if (response?.statusCode === 200) return;
    const nonce = challengeNonce(response?.headers["www-authenticate"]);
    if (nonce === null) await setTimeout(RETRY_MS);
    else headers.authorization = site.login(nonce, HOST);
    return readByHttps(path);
  };
  const read = async (path: string): Promise<void> => {
    const isIndex = path === mirrorPath.index;
    const answer = await site.askForFile({ path, ...(isIndex && index) });
    if (answer.kind === "content" && isIndex) index = { has: fileId(answer.bytes) };
    if (answer.kind !== "content" && answer.kind !== "unchanged") await readByHttps(path);
  };
  return {
    poll: () => read(mirrorPath.index),
    download: async (bundle, version) => {
      const folder = mirrorPath.folder(bundle, version);
      if (downloaded.has(folder)) return;
      await read(mirrorPath.index);
      await read(mirrorPath.versions(bundle));
      await read(mirrorPath.manifest(bundle, version));
      await read(mirrorPath.allFiles(bundle, version));
      downloaded.add(folder);
    },
  };
}
