import * as z from "zod/mini";
import { dnsLabel, sha256, siteId, textPattern, version } from "../documents/schema-types.ts";
import { boxKeyLine, reportKeyLine } from "../documents/site-record.ts";
import { trustMessage } from "./relayed-documents.ts";

/** The messages of `POST /join`, with which a new site asks to join the fleet. */

/**
 * Only printable text is allowed, because anybody can send it to a hub, and people read it in a
 * terminal.
 */
const shortText = textPattern("must be 1 to 128 printable ASCII characters", /^[ -~]{1,128}$/);

/** What a new site says about itself. */
export const joinStatement = z.strictObject({
  fleet: dnsLabel,
  /** Absent if the site has no join file. */
  batch: z.optional(dnsLabel),
  /** The digest of the first root that the site trusts. */
  root: sha256,
  reportKey: reportKeyLine,
  box: boxKeyLine,
  /** The agent's version. */
  agent: version,
  hostname: shortText,
  /** The serial number in the firmware of the machine. */
  serial: z.optional(shortText),
  /** The id that the site asks for, from the join file or the installer. */
  site: z.optional(siteId),
});
export type JoinStatement = z.infer<typeof joinStatement>;

export const STATEMENT_MAX_BYTES = 4096;

export const joinRequest = z.strictObject({
  /** A `joinStatement` in canonical JSON. */
  statement: z.string().check(z.maxLength(STATEMENT_MAX_BYTES)),
  /**
   * An HMAC of the statement. The hub never has its key, so only the operator can check it. It is
   * absent if the site has no join file.
   */
  mac: z.optional(sha256),
  /**
   * Proves that the sender has the private half of the statement's `reportKey`. Everybody can read
   * the public half in the site record.
   */
  signature: textPattern("must be an ed25519 signature", /^[\w-]{86}$/),
});
export type JoinRequest = z.infer<typeof joinRequest>;

export const joinAnswer = z.discriminatedUnion("state", [
  z.object({ state: z.literal("waiting") }),
  /**
   * `trust` holds the signed record with the site's keys, and all roots starting with the root that
   * the statement names, because the machine has only that root's digest.
   */
  z.object({ state: z.literal("accepted"), trust: trustMessage }),
]);
export type JoinAnswer = z.infer<typeof joinAnswer>;
