import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";
import { AppError } from "../../shared/errors.ts";
import type { Log } from "../../shared/ports.ts";
import { LISTEN_BACKLOG } from "../config.ts";

export interface ListenAddress {
  host: string;
  port: number;
  /** The configuration key of this address, for messages. */
  key: string;
}

/** Without a host, Node listens on IPv6 and IPv4, or only on IPv4 if the machine has no IPv6. */
export function listenHost(host: string): { host?: string } {
  return host === "::" ? {} : { host };
}

export function addressText(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** Returns the port. Throws `config`, or the code in `inUse` if another process has the port. */
export async function listen(
  server: Server,
  { host, port, key }: ListenAddress,
  log: Log,
  inUse: "busy" | "config" = "config",
): Promise<number> {
  await once(server.listen({ ...listenHost(host), port, backlog: LISTEN_BACKLOG }), "listening").catch(
    (cause: NodeJS.ErrnoException) => {
      const details = {
        where: addressText(host, port),
        cause,
        fix: `choose another \`${key}\` host or port in the hub's configuration`,
      };
      if (cause.code === "EADDRINUSE") throw new AppError(inUse, "another process uses this port", details);
      throw new AppError("config", `cannot listen here: ${cause.message}`, details);
    },
  );
  // Without a listener, an error would end the process.
  server.on("error", (error) => log.error({ error: error.message }, `the port of \`${key}\` failed`));
  return (server.address() as AddressInfo).port;
}
