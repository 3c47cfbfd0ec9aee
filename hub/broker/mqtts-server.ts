import type { Server } from "node:net";
import type { Duplex } from "node:stream";
import { createServer } from "node:tls";
import type { Log } from "../../shared/ports.ts";
import { listen } from "../tls/listen.ts";
import { remoteAddressOf } from "../tls/remote-address.ts";
import type { ServerCertificate } from "../tls/server-certificate.ts";

/** Serves MQTT over TLS on a separate port. Throws `config` if it cannot listen. */
export async function mqttsServer(
  address: { host: string; port: number },
  certificate: ServerCertificate,
  onSite: (stream: Duplex, remote: string) => void,
  log: Log,
): Promise<Server> {
  const server = createServer(certificate.current, (socket) => {
    socket.setNoDelay(true);
    onSite(socket, remoteAddressOf(socket));
  });
  certificate.keepCurrent(server);
  await listen(server, { ...address, key: "tls.mqtts" }, log);
  return server;
}
