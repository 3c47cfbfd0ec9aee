import { armor } from "../../shared/crypto/armor.ts";
import { type PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { signBlob } from "../../shared/crypto/ssh-signature.ts";
import { sshString, sshUint32 } from "../../shared/crypto/ssh-wire.ts";
import { LABEL, MAGIC, signedData, VERSION } from "../../shared/crypto/sshsig.ts";

/**
 * Signs as `ssh-keygen -Y sign -n NAMESPACE` does, with SHA-512. Roots, site records and bundles
 * need such a signature, and only `skerry` contains the code to make one.
 */
export function signSsh(message: Uint8Array, namespace: string, key: PrivateKey): string {
  const signature = signBlob(signedData(namespace, "sha512", message), key);
  const fields = [key.public.wire, namespace, "", "sha512", signature].map(sshString);
  return armor(LABEL, Buffer.concat([Buffer.from(MAGIC), sshUint32(VERSION), ...fields]));
}
