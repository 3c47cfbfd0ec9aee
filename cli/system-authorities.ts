import * as tls from "node:tls";

let isTrusted = false;

/**
 * Adds the certificate authorities of the operating system to those that Node brings. Companies
 * install their own authority there, and Git, Docker and browsers trust it. Reading them takes more
 * than 100 ms, so call this only before a connection that needs them.
 */
export function trustSystemAuthorities(): void {
  if (isTrusted) return;
  isTrusted = true;
  tls.setDefaultCACertificates([...new Set([...tls.getCACertificates(), ...tls.getCACertificates("system")])]);
}
