import { sign, verify } from "node:crypto";
import { bootNonce } from "../contract/documents/schema-types.ts";
import type { PrivateKey, PublicKey } from "./ssh-public-key.ts";
import { signedData } from "./sshsig.ts";

/** The fields that a site signs to prove its identity. The proof is sent as the MQTT password. */
export interface ConnectProof {
  fleet: string;
  site: string;
  /** The hub's address in the site's root. It makes the proof useless to any other hub. */
  hub: string;
  boot: string;
  /** A counter that increases with every connection. */
  number: number;
}

const NAMESPACE = "skerry-connect@v1";
/** The leading `1` is the format version, so that a later release can change the format. */
const PASSWORD = /^1 (\d{1,15}) (\S{1,64}) (\S{1,300}) ([\w-]{86})$/;

export function connectPassword(proof: ConnectProof, key: PrivateKey): string {
  const signature = sign(null, signedBytes(proof), key.keyObject).toString("base64url");
  return `1 ${proof.number} ${proof.boot} ${proof.hub} ${signature}`;
}

/** Returns the proof in the password, or null unless one of the keys signed it. */
export function verifyConnectPassword(
  password: string,
  { fleet, site, keys }: { fleet: string; site: string; keys: readonly PublicKey[] },
): ConnectProof | null {
  const [, number = "", boot = "", hub = "", signature = ""] = PASSWORD.exec(password) ?? [];
  if (signature === "" || !bootNonce.safeParse(boot).success) return null;
  const proof = { fleet, site, hub, boot, number: Number(number) };
  const signed = signedBytes(proof);
  const isSigned = keys.some((key) => verify(null, signed, key.keyObject, Buffer.from(signature, "base64url")));
  return isSigned ? proof : null;
}

function signedBytes({ fleet, site, hub, boot, number }: ConnectProof): Uint8Array {
  return signedData(NAMESPACE, "sha512", Buffer.from([fleet, site, hub, boot, number].join("\0")));
}
