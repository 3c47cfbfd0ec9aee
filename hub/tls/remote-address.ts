import type { Socket } from "node:net";
import { addressText } from "./listen.ts";

/**
 * A port that also listens on IPv6 gives an IPv4 client a prefix, which means nothing to people.
 */
export function remoteAddressOf({ remoteAddress = "", remotePort = 0 }: Socket): string {
  return addressText(remoteAddress.replace(/^::ffff:/, ""), remotePort);
}
