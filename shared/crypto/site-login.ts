import { sign, verify } from "node:crypto";
import type { PrivateKey, PublicKey } from "./ssh-public-key.ts";
import { signedData } from "./sshsig.ts";

/**
 * The fields that a site signs to log in to its hub's mirror. The hub answers 401 with a nonce, and
 * the site signs the nonce with its report key. This needs no stored password and no synchronised
 * clock.
 */
export interface SiteLoginProof {
  fleet: string;
  site: string;
  /** The host name in the mirror's address. It makes the signature useless to any other server. */
  host: string;
  nonce: string;
}

const NAMESPACE = "skerry-mirror@v1";
const CHALLENGE = /\bSkerry nonce="([\w.-]{1,100})"/;
const AUTHORIZATION = /^Skerry site="([\w.-]{1,63})", nonce="([\w.-]{1,100})", signature="([\w-]{86})"$/;

/** Returns the value for the `WWW-Authenticate` header. */
export function siteChallenge(nonce: string): string {
  return `Skerry nonce="${nonce}"`;
}

/**
 * Returns the nonce in a `WWW-Authenticate` header, or null if the server asks for another kind of
 * login.
 */
export function challengeNonce(header: string | undefined): string | null {
  return CHALLENGE.exec(header ?? "")?.[1] ?? null;
}

/** Returns the value for the `Authorization` header. */
export function siteAuthorization(proof: SiteLoginProof, key: PrivateKey): string {
  const signature = sign(null, signedBytes(proof), key.keyObject).toString("base64url");
  return `Skerry site="${proof.site}", nonce="${proof.nonce}", signature="${signature}"`;
}

/**
 * Parses an `Authorization` header, or returns null for another kind of login. The proof is not
 * verified until the caller calls `isSignedBy`.
 */
export function readSiteAuthorization(
  header: string | undefined,
  { fleet, host }: Pick<SiteLoginProof, "fleet" | "host">,
): { proof: SiteLoginProof; isSignedBy(keys: readonly PublicKey[]): boolean } | null {
  const [, site = "", nonce = "", signature = ""] = AUTHORIZATION.exec(header ?? "") ?? [];
  if (signature === "") return null;
  const proof = { fleet, site, host, nonce };
  const signed = signedBytes(proof);
  const isSignedBy = (keys: readonly PublicKey[]) =>
    keys.some((key) => verify(null, signed, key.keyObject, Buffer.from(signature, "base64url")));
  return { proof, isSignedBy };
}

function signedBytes({ fleet, site, host, nonce }: SiteLoginProof): Uint8Array {
  return signedData(NAMESPACE, "sha512", Buffer.from([fleet, site, host, nonce].join("\0")));
}
