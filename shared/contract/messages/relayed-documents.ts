import * as z from "zod/mini";
import type { SignedDocument } from "../../ports.ts";
import { HEAD_MAX_BYTES } from "../documents/fleet-head.ts";
import { ROOT_MAX_BYTES } from "../documents/root.ts";
import { SITE_MAX_BYTES } from "../documents/site-record.ts";

/**
 * `down/trust` carries new roots, the site record and the fleet head, which the hub relays to a
 * site that cannot reach its sources. The message itself is not signed, because the site may not
 * know a new hub's key yet. Each document has its authors' signatures.
 */

/** The exact text of a document, and its signatures by the name of the key. */
const relayedDocument = (maxChars: number) =>
  z.strictObject({
    body: z.string().check(z.maxLength(maxChars)),
    signatures: z.record(z.string().check(z.maxLength(253)), z.string().check(z.maxLength(16 * 1024))),
  });

export const trustMessage = z.strictObject({
  /** The roots in ascending order without gaps, starting after the site's newest root. */
  roots: z.array(relayedDocument(ROOT_MAX_BYTES)).check(z.maxLength(1000)),
  record: z.optional(relayedDocument(SITE_MAX_BYTES)),
  head: z.optional(relayedDocument(HEAD_MAX_BYTES)),
});

export type TrustMessage = z.infer<typeof trustMessage>;
export type RelayedDocument = TrustMessage["roots"][number];

/** Valid documents are UTF-8, so the text keeps their exact bytes. */
export function toRelay({ body, signatures }: SignedDocument): RelayedDocument {
  return { body: new TextDecoder().decode(body), signatures: Object.fromEntries(signatures) };
}

/** The result is not verified yet. */
export function fromRelay({ body, signatures }: RelayedDocument): SignedDocument {
  return { body: new TextEncoder().encode(body), signatures: new Map(Object.entries(signatures)) };
}
