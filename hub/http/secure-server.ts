import type { IncomingMessage, RequestListener } from "node:http";
import { createServer, type Server } from "node:https";
import type { Duplex } from "node:stream";
import { createWebSocketStream, WebSocketServer } from "ws";
import { FILES_HEADER } from "../../shared/contract/messages/mirror-file.ts";
import { PACKET_MAX_BYTES } from "../../shared/contract/messages/protocol.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { remoteAddressOf } from "../tls/remote-address.ts";
import type { SecureOptions } from "./options.ts";
import { paceHandshakes } from "./pace-handshakes.ts";
import { PollingSites } from "./polling-sites.ts";

const MQTT_PATH = "/mqtt";
/** This leaves space for the largest MQTT packet with its header. */
const MESSAGE_MAX_BYTES = PACKET_MAX_BYTES + 1024;

/**
 * Creates the HTTPS server, with MQTT over WebSocket (OASIS MQTT 3.1.1, section 6) at `/mqtt`, and
 * over plain requests below that path.
 */
export function secureServer(
  { certificate, admitHandshake, onSite }: Pick<SecureOptions, "certificate" | "admitHandshake" | "onSite">,
  listener: RequestListener,
): Server {
  const pollingSites = new PollingSites(systemClock, onSite);
  // A callback chooses the protocol. With Node's list of protocols, each connection would have a
  // copy of the list that retains 64 KB of the Buffer pool.
  const options = { ...certificate.current, ALPNCallback: chooseProtocol, requireHostHeader: false };
  const server = createServer(options, (request, response) => {
    if (!pollingSites.handle(request, response)) listener(request, response);
  });
  server.on("close", () => pollingSites.close());
  certificate.keepCurrent(server);
  paceHandshakes(server, admitHandshake);
  // Closing the server misses connections that are still in their handshake. A site would then keep
  // polling a hub that is on standby.
  server.on("secureConnection", (socket) => {
    if (!server.listening) socket.destroy();
  });
  const webSockets = new WebSocketServer({
    noServer: true,
    maxPayload: MESSAGE_MAX_BYTES,
    perMessageDeflate: false,
    handleProtocols: (offered) => (offered.has("mqtt") ? "mqtt" : false),
  });
  webSockets.on("headers", (headers) => headers.push(`${FILES_HEADER}: 1`));
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (request.url !== MQTT_PATH) {
      socket.end("HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n", () => socket.destroy());
      return;
    }
    webSockets.handleUpgrade(request, socket, head, (webSocket) =>
      onSite(createWebSocketStream(webSocket), remoteAddressOf(request.socket)),
    );
  });
  return server;
}

function chooseProtocol({ protocols }: { protocols: string[] }): string | undefined {
  return protocols.find((name) => name === "http/1.1");
}
