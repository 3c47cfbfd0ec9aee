import dns, { type LookupAddress } from "node:dns";
import { connect, isIP, type Socket } from "node:net";
import { eventInTime, inTime, type StepOptions } from "./connection-step.ts";
import { NO_ROUTE, systemCode } from "./explain-failure.ts";
import { firstToConnect } from "./first-to-connect.ts";
import { blamePodNetwork, readPodNetwork } from "./pod-network.ts";

/** RFC 8305 recommends this delay between the attempts at two addresses. */
const HEAD_START_MS = 250;
/** A DNS answer must not make the program open any number of sockets. */
const MAX_ADDRESSES = 8;
const DEFAULT_PORTS: Readonly<Record<string, number>> = { "https:": 443, "mqtt:": 1883, "mqtts:": 8883 };

/** URLs contain `[::1]`, but Node's functions need `::1`. */
export function hostOf({ hostname }: Pick<URL, "hostname">): string {
  return hostname.replace(/^\[|\]$/g, "");
}

export function portOf({ port, protocol }: URL): number {
  return port === "" ? (DEFAULT_PORTS[protocol] ?? 80) : Number(port);
}

/**
 * Connects to the address of the host that answers first. Rejects with an error of the system, or
 * with `unreachable` if the network of a Pod may be the cause.
 */
export function connectTcp(url: URL, options: StepOptions): Promise<Socket> {
  return connectToAnyAddress(url, options).catch((error: unknown) => {
    throw blamePodNetwork(error, url.hostname, readPodNetwork());
  });
}

async function connectToAnyAddress(url: URL, options: StepOptions): Promise<Socket> {
  const [host, port] = [hostOf(url), portOf(url)];
  const addresses = isIP(host) === 0 ? await addressesOf(host, options) : [host];
  const attempts = addresses.map((address) => async (signal: AbortSignal) => {
    const socket = connect({ host: address, port, noDelay: true });
    await eventInTime(socket, "connect", { ...options, signal }, () =>
      systemError("ETIMEDOUT", "nothing answers at this address; a firewall may drop the packets"),
    );
    return { socket };
  });
  const { socket } = await firstToConnect(attempts, {
    headStartMs: HEAD_START_MS,
    signal: options.signal,
    // Many networks have only one of IPv4 and IPv6, so a missing route says the least.
    failure: (errors) => errors.find((error) => !NO_ROUTE.test(systemCode(error))) ?? errors[0],
  });
  options.onStep?.("TCP", `${socket.remoteAddress} accepts connections on port ${port}`);
  return socket;
}

async function addressesOf(host: string, options: StepOptions): Promise<string[]> {
  // The function is read from its module at each call, because `useClusterDns` replaces it.
  const lookup = new Promise<LookupAddress[]>((resolve, reject) =>
    dns.lookup(host, { all: true, hints: dns.ADDRCONFIG }, (error, all) => (error ? reject(error) : resolve(all))),
  );
  const found = await inTime(lookup, options, () => systemError("EAI_AGAIN", `no DNS server answers for ${host}`));
  const addresses = [...new Set(alternateFamilies(found))].slice(0, MAX_ADDRESSES);
  options.onStep?.("DNS", `${host} is ${addresses.join(", ")}`);
  return addresses;
}

/** If one of IPv4 and IPv6 is broken, the second attempt already uses the other. */
function alternateFamilies(found: readonly LookupAddress[]): string[] {
  const preferred = found.filter(({ family }) => family === found[0]?.family);
  const others = found.filter((each) => !preferred.includes(each));
  return found.flatMap((_, index) => [preferred[index], others[index]]).flatMap((each) => each?.address ?? []);
}

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
