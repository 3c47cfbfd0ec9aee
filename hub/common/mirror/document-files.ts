import type { SignedDocument } from "../../../shared/ports.ts";

export interface TrustDocument {
  /** In the repository and in a mirror, such as `root/1.json`. */
  path: string;
  signed: SignedDocument;
}

/** The document and its signatures as files. */
export function documentFiles({ path, signed }: TrustDocument): { path: string; bytes: Uint8Array }[] {
  const signatures = [...signed.signatures].map(([key, armored]) => ({
    path: `${path}.${key}.sig`,
    bytes: Buffer.from(armored),
  }));
  return [{ path, bytes: signed.body }, ...signatures];
}
