import * as z from "zod/mini";
import { positiveInteger, sha256, timestamp } from "../../../shared/documents/schema-types.ts";

/** How the hub knows who it was. */
export const PROOFS = [
  "token", // the own token of a person
  "session", // a person who had signed in with a browser
  "login", // a person who had signed in with `skerry login`
  "shared-token", // the token of the hub's configuration: the name is only a claim
  "command", // `skerry-hub` at the machine of the hub; the name is that of the system's user
  "commit", // the author of a commit, which Git does not prove; for roots and site records, who signed
  "none", // somebody who could not sign in
] as const;

const text = z.nullable(z.string());
const state = z.nullable(z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string())])));

const fields = {
  at: timestamp,
  who: z.string(),
  by: z.enum(PROOFS),
  /** The address of the connection: of a proxy, if there is one in front of the hub. */
  address: text,
  /** The address that the request names for its sender. A proxy sends it, but anybody can. */
  claimedAddress: text,
  /** As in `pause`, `sync`, `sign-in` or `create-token`. */
  action: z.string(),
  /** As in `run pos-3`, `site s-4` or `token ada`. */
  target: text,
  reason: text,
  before: state,
  after: state,
};

/** What somebody changed, or a sign-in. */
export const auditEntry = z.strictObject(fields);
/** As it is stored. The hash covers the entry, its number, and the hash before it. */
export const auditRow = z.strictObject({ number: positiveInteger, ...fields, hash: sha256 });

export type AuditEntry = Readonly<z.infer<typeof auditEntry>>;
export type AuditRow = Readonly<z.infer<typeof auditRow>>;
/** Who sends a command, and from where. */
export type Origin = Pick<AuditEntry, "by" | "address" | "claimedAddress">;

/** For callers inside of the hub's own process. */
export const UNKNOWN_ORIGIN: Origin = { by: "none", address: null, claimedAddress: null };
