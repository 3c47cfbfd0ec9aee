import { createServer, type Server } from "node:net";

/** Below the range from which the kernel gives ports to others. */
const FIRST_PORT = 10_000;
const PORTS = 100;
const RANGES = 220;

let firstPort: Promise<number> | undefined;
let taken = 0;

/**
 * A port of this machine on which nothing listens: a server can take it later, and a connection to
 * it is refused. No other process of these tests takes it before.
 */
export async function freePort(): Promise<number> {
  firstPort ??= reserveRange();
  const first = await firstPort;
  for (;;) {
    taken = (taken % (PORTS - 1)) + 1;
    // Callers do not wait for each other.
    const port = first + taken;
    const server = await listen(port);
    if (server === null) continue;
    await new Promise((resolve) => server.close(resolve));
    return port;
  }
}

/** Each process has a range of its own: it listens at the first port until it ends. */
async function reserveRange(): Promise<number> {
  for (let range = process.pid; ; range += 1) {
    const port = FIRST_PORT + (range % RANGES) * PORTS;
    const server = await listen(port);
    if (server === null) continue;
    server.unref();
    return port;
  }
}

/** Null where another process listens. */
function listen(port: number): Promise<Server | null> {
  // An open connection would keep the server from closing, and its reset would be an uncaught error.
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    server.once("error", () => resolve(null));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}
