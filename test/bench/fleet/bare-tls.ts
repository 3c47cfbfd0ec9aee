/**
 * A TLS server of Node that only keeps its connections and sends back what it gets. It tells its
 * parent the port. The argument is a file with key and certificate.
 */
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { limitMemory } from "../../../hub/process/limit-memory.ts";

limitMemory();
const pem = readFileSync(process.argv[2] ?? "");
const server = createServer({ key: pem, cert: pem }, (socket) => {
  socket.on("data", (chunk) => socket.write(chunk)).on("error", () => {});
});
server.listen({ host: "127.0.0.1", port: 0 }, () => process.send?.((server.address() as AddressInfo).port));
process.on("disconnect", () => process.exit());
