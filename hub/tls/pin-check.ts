import type { X509Certificate } from "node:crypto";
import { type RootDocument, webAddressOf } from "../../shared/contract/documents/root.ts";
import { certificatesIn, pinProblem } from "../../shared/http/pinned-certificate.ts";

/** Says where sites meet a hub's certificate. */
export interface TlsAddress {
  names: readonly string[];
  https: { host: string; port: number };
  /** The root can then have addresses of an external broker, which has another certificate. */
  hasBroker: boolean;
}

export type PinCheck =
  | { kind: "pinned" }
  /** The root names the hub without a pin, so sites rely on a public authority. */
  | { kind: "public" }
  /** The hub listens on loopback, so sites see the certificate of a proxy. */
  | { kind: "proxied" }
  /** The root has no TLS address with one of the hub's names. */
  | { kind: "unnamed"; needsPin: boolean }
  /** Sites that see the certificate at one of these addresses refuse it. */
  | { kind: "refused"; problem: string; hubs: RootDocument["hubs"] };

/** Judges a hub's certificate as a site with this root does. `chain` starts with the hub's own. */
export function checkPins(
  chain: readonly X509Certificate[],
  { names, https, hasBroker }: TlsAddress,
  { hubs, number }: Pick<RootDocument, "hubs" | "number">,
): PinCheck {
  if (isLoopback(https.host) && !names.some(isLoopback)) return { kind: "proxied" };
  const isSelfSigned = chain[0]?.verify(chain[0].publicKey) === true;
  const withTls = hubs.filter((hub) => webAddressOf(hub) !== null);
  const byName = withTls.filter(({ url }) => names.includes(new URL(url).hostname.toLowerCase()));
  const needsPin = isSelfSigned && !hasBroker;
  const named = byName.length === 0 && needsPin ? withTls : byName;
  if (named.length === 0) return { kind: "unnamed", needsPin };
  // The root may also name a standby, or the address before a move, each with its own certificate.
  const atOwnPort = named.filter(({ url }) => Number(new URL(url).port) === https.port);
  const own = atOwnPort.length > 0 ? atOwnPort : named;
  const problems = own.filter(({ ca }) => ca !== "").map((hub) => problemAt(hub, chain));
  if (problems.includes(null)) return { kind: "pinned" };
  if (problems.length < own.length && !isSelfSigned) return { kind: "public" };
  const [problem] = problems;
  return {
    kind: "refused",
    problem: problem ? `sites refuse the certificate under root ${number}: ${problem}` : unpinned(number),
    hubs: own,
  };
}

function problemAt({ ca, url }: RootDocument["hubs"][number], chain: readonly X509Certificate[]): string | null {
  try {
    return pinProblem(chain, certificatesIn(ca), new URL(url).hostname);
  } catch {
    return `the pin for ${url} is not a valid certificate`;
  }
}

export function unpinned(root: number): string {
  return `root ${root} does not pin the certificate, and no public authority has issued it`;
}

function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|127\.[\d.]+)$/.test(host);
}
