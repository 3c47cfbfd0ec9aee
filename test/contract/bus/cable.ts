import type { AddressInfo } from "node:net";
import { connect, createServer, type Socket } from "node:net";

/**
 * A TCP relay on 127.0.0.1 between a site and the hub, which can cut or mute connections and counts
 * bytes.
 */
export interface Cable {
  readonly port: number;
  /** Relayed bytes. */
  readonly carried: { up: number; down: number };
  /** Resets all connections. */
  cut(): void;
  /** Drops all data without closing, like a NAT that lost the connection. */
  silence(): void;
  /** Refuses new connections and leaves the open ones alone, as a stateful firewall does. */
  refuse(isRefusing: boolean): void;
  /** Ends the silence, and closes the connections, because they have lost data. */
  repair(): void;
  end(): Promise<void>;
}

export async function cable(target: () => number): Promise<Cable> {
  const sockets = new Set<Socket>();
  const carried = { up: 0, down: 0 };
  let silent = false;
  let refuses = false;

  function carry(from: Socket, to: Socket, direction: "up" | "down"): void {
    sockets.add(from);
    from.on("data", (chunk) => {
      carried[direction] += chunk.length;
      if (!silent) to.write(chunk);
    });
    from.on("error", () => to.destroy());
    from.on("end", () => {
      if (!silent) to.end();
    });
    from.on("close", () => {
      sockets.delete(from);
      if (!silent) to.destroy();
    });
  }

  const server = createServer({ allowHalfOpen: true }, (site) => {
    if (refuses) return void site.destroy();
    const hub = connect({ host: "127.0.0.1", port: target(), allowHalfOpen: true });
    carry(site, hub, "up");
    carry(hub, site, "down");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));

  return {
    port: (server.address() as AddressInfo).port,
    carried,
    cut() {
      for (const socket of sockets) socket.resetAndDestroy();
    },
    silence() {
      silent = true;
    },
    refuse(isRefusing) {
      refuses = isRefusing;
    },
    repair() {
      silent = false;
      for (const socket of sockets) socket.destroy();
    },
    async end() {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}
