import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { verifySsh } from "../../shared/crypto/sshsig.ts";

const signers = new Map<string, PublicKey>();

/**
 * Works like `verifySsh`, but remembers valid signatures. A command checks each site record when it
 * signs, commits and publishes it.
 */
export const verifyOnce: typeof verifySsh = (message, armored, namespace, known) => {
  const id = sha256Hex(`${sha256Hex(message)} ${namespace} ${armored}`);
  const signer = signers.get(id) ?? verifySsh(message, armored, namespace, known);
  signers.set(id, signer);
  return signer;
};
