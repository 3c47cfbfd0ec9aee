import type { Socket } from "node:net";
import type { Server } from "node:tls";
import { SITE_ALPN } from "../../shared/messages/protocol.ts";
import type { SecureOptions } from "./options.ts";

/** Node's limit for a handshake, which begins only after the first bytes here. */
const SILENCE_MS = 120_000;

/**
 * Lets sites wait for their turn before the TLS handshake: one that gives up has then cost the hub
 * nothing. People, proxies and older agents do not name `SITE_ALPN`, and never wait here.
 */
export function paceHandshakes(server: Server, admitHandshake: SecureOptions["admitHandshake"]): void {
  const handshakes = server.listeners("connection");
  server.removeAllListeners("connection");
  server.on("connection", (socket: Socket) => {
    const end = () => void socket.destroy();
    socket.on("error", end).on("end", end).setTimeout(SILENCE_MS, end);
    socket.once("readable", () => {
      // While it is out of the socket, the end of the connection is noticed.
      const hello: Buffer | null = socket.read();
      if (hello === null) return end();
      const begin = () => {
        socket.off("end", end).setTimeout(0, end).unshift(hello);
        for (const handshake of handshakes) handshake.call(server, socket);
      };
      if (!hello.includes(SITE_ALPN)) return begin();
      // A site may have given up in the queue of the system. The next turn reads that.
      setImmediate(() => setImmediate(() => admitHandshake(socket, begin)));
    });
  });
}
