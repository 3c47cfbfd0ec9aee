import { hkdfSync, timingSafeEqual } from "node:crypto";
import { hmacSha256 } from "../../shared/crypto/sha256.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { VERSION } from "../../shared/version.ts";
import type { StoredRecord, Writer } from "../store/store.ts";

/**
 * Creates and checks proofs that this hub has verified a stored site record. Without them, every
 * start would have to verify the signatures of all sites again, because the database may have been
 * edited. The key for the proofs is derived from the assign key, which is not in the database, so
 * an edited row has no valid proof. A proof from another version of the hub does not count, because
 * that version may have checked less.
 */
export class RecordProofs {
  readonly #hmac: (bytes: Uint8Array) => Buffer;

  /** `rootDigest` is the digest of the pinned root. */
  constructor(assignKey: PrivateKey, rootDigest: string) {
    const secret = assignKey.keyObject.export({ type: "pkcs8", format: "der" });
    const purpose = `skerry-hub-records@v1 ${VERSION} ${rootDigest}`;
    this.#hmac = hmacSha256(Buffer.from(hkdfSync("sha256", secret, "", purpose, 32)));
  }

  isProven(record: StoredRecord): boolean {
    const proof = Buffer.from(record.proof ?? "", "base64");
    const expected = this.#proofOf(record);
    return proof.length === expected.length && timingSafeEqual(proof, expected);
  }

  /**
   * Wraps a writer so that it adds a proof to each record. The engine stores only verified records.
   */
  addTo(writer: Pick<Writer, "commit">): Pick<Writer, "commit"> {
    const prove = (record: StoredRecord) => ({ ...record, proof: this.#proofOf(record).toString("base64") });
    return {
      commit: (effect, { records, ...batch }) =>
        writer.commit(effect, { ...batch, ...(records && { records: records.map(prove) }) }),
    };
  }

  #proofOf({ site, root, document }: StoredRecord): Buffer {
    const signatures = [...document.signatures].toSorted(([a], [b]) => (a < b ? -1 : 1));
    // The JSON contains no line break, so the boundary between it and the body is unambiguous.
    const head = Buffer.from(`${JSON.stringify([site, root, signatures])}\n`);
    return this.#hmac(Buffer.concat([head, document.body]));
  }
}
