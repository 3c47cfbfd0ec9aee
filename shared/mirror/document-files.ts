import type { SignedDocument } from "../ports.ts";

export interface TrustDocument {
  /** The path in the repository and in a mirror, such as `root/1.json`. */
  path: string;
  signed: SignedDocument;
}

/** Returns one file for the document, and one for each of its signatures. */
export function documentFiles({ path, signed }: TrustDocument): { path: string; bytes: Uint8Array }[] {
  const signatures = [...signed.signatures].map(([key, armored]) => ({
    path: `${path}.${key}.sig`,
    bytes: Buffer.from(armored),
  }));
  return [{ path, bytes: signed.body }, ...signatures];
}
