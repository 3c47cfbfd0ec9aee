import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { TLSSocket } from "node:tls";

/** No real server has a longer certificate chain. */
const MAX_CHAIN = 10;

/**
 * Parses the certificates in a PEM text, which may have comments between them. Throws Node's own
 * error for a broken certificate.
 */
export function certificatesIn(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

/**
 * Returns the reason why a server does not match the pinned certificates, or null if it matches.
 * Only the key of a pin counts, not its dates, because a site may have been offline for years and
 * its clock may be wrong. `chain` is the chain that the server presented, starting with its own
 * certificate.
 */
export function pinProblem(
  chain: readonly X509Certificate[],
  pins: readonly X509Certificate[],
  host: string,
): string | null {
  const [own] = chain;
  if (own === undefined) return "the server showed no certificate";
  if (pins.some((pin) => pin.publicKey.equals(own.publicKey))) return null;
  if (!isIssuedBy(chain, pins)) return `the certificate is issued by ${oneLine(own.issuer)}, which is not pinned`;
  const named = isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host);
  return named === undefined
    ? `the certificate is for ${own.subjectAltName ?? oneLine(own.subject)}, not ${host}`
    : null;
}

/** Runs `pinProblem` for the server at the other end of a connection. `pins` is PEM. */
export function peerProblem(socket: TLSSocket, pins: string, host: string): string | null {
  return pinProblem(peerChain(socket), certificatesIn(pins), host);
}

const chains = new WeakMap<TLSSocket, readonly X509Certificate[]>();

/**
 * The chain is cached for each connection, because Node drops the first certificate at every call.
 */
export function peerChain(socket: TLSSocket): readonly X509Certificate[] {
  const known = chains.get(socket);
  if (known !== undefined) return known;
  const chain: X509Certificate[] = [];
  for (let each = socket.getPeerX509Certificate(); each !== undefined; each = each.issuerCertificate) {
    if (chain.at(-1)?.fingerprint256 === each.fingerprint256) break;
    chain.push(each);
  }
  chains.set(socket, chain);
  return chain;
}

/** Whether each certificate is signed by the next, up to a certificate that a pinned key signed. */
function isIssuedBy(chain: readonly X509Certificate[], pins: readonly X509Certificate[]): boolean {
  for (const [index, certificate] of chain.slice(0, MAX_CHAIN).entries()) {
    if (pins.some((pin) => pin.ca && certificate.verify(pin.publicKey))) return true;
    const issuer = chain[index + 1];
    if (issuer === undefined || !issuer.ca || !certificate.verify(issuer.publicKey)) return false;
  }
  return false;
}

/** Joins the parts of a distinguished name, which Node puts on separate lines. */
export function oneLine(name: string): string {
  return name.replaceAll("\n", ", ");
}
