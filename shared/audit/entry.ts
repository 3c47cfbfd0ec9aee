import * as z from "zod/mini";
import { positiveInteger, sha256, timestamp } from "../contract/documents/schema-types.ts";
import { openEnum } from "../open-enum.ts";

/** The ways in which the hub can know who made a change. */
export const PROOFS = [
  "token", // a person's own token
  "session", // a person who had signed in with a browser
  "login", // a person who had signed in with `skerry login`
  "shared-token", // the token in the hub's configuration, so the name is not verified
  "command", // `skerry-hub` on the hub's machine, with the name of the system user
  "commit", // a commit's unverified author, or the signers of a root or site record
  "none", // somebody who could not sign in
] as const;

const text = z.nullable(z.string());
const state = z.nullable(z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string())])));

const fields = {
  at: timestamp,
  who: z.string(),
  by: z.enum(PROOFS),
  /** The address that the connection came from. Behind a proxy, this is the proxy's address. */
  address: text,
  /**
   * The sender's address according to the request itself. Proxies add it, but anybody can forge it.
   */
  claimedAddress: text,
  /** For example `pause`, `sync`, `sign-in` or `create-token`. */
  action: z.string(),
  /** For example `run pos-3`, `site s-4` or `token ada`. */
  target: text,
  reason: text,
  before: state,
  after: state,
};

/** Records a change that somebody made, or a sign-in. */
export const auditEntry = z.strictObject(fields);
/** An entry as it is stored. Its hash covers the entry, its number and the previous row's hash. */
export const auditRow = z.strictObject({ number: positiveInteger, ...fields, by: openEnum(PROOFS), hash: sha256 });

export type AuditEntry = Readonly<z.infer<typeof auditEntry>>;
export type AuditRow = Readonly<z.infer<typeof auditRow>>;
/** How the sender of a command was identified, and where the command came from. */
export type Origin = Pick<AuditEntry, "by" | "address" | "claimedAddress">;

/** The origin for callers inside the hub's own process. */
export const UNKNOWN_ORIGIN: Origin = { by: "none", address: null, claimedAddress: null };
