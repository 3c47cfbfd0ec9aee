import type { Socket } from "node:net";
import type { Server } from "node:tls";
import { SITE_ALPN } from "../../shared/contract/messages/protocol.ts";
import type { SecureOptions } from "./options.ts";

/**
 * This equals Node's timeout for a handshake, which here only starts after the first bytes arrive.
 */
const SILENCE_MS = 120_000;

/**
 * Queues sites before the TLS handshake, so that a site that gives up has cost the hub nothing.
 * People and proxies do not send `SITE_ALPN`, and never wait here.
 */
export function paceHandshakes(server: Server, admitHandshake: SecureOptions["admitHandshake"]): void {
  const handshakes = server.listeners("connection");
  server.removeAllListeners("connection");
  server.on("connection", (socket: Socket) => {
    const end = () => void socket.destroy();
    socket.on("error", end).on("end", end).setTimeout(SILENCE_MS, end);
    socket.once("readable", () => {
      // The hello is read out of the socket, so that Node notices if the connection ends meanwhile.
      const hello: Buffer | null = socket.read();
      if (hello === null) return end();
      const begin = () => {
        socket.off("end", end).setTimeout(0, end).unshift(hello);
        for (const handshake of handshakes) handshake.call(server, socket);
      };
      if (!hello.includes(SITE_ALPN)) return begin();
      // A site may have given up while it was in the kernel's queue. The next iteration of the
      // event loop reads that end of the connection.
      setImmediate(() => setImmediate(() => admitHandshake(socket, begin)));
    });
  });
}
