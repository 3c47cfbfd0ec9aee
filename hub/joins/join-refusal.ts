import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { JoinStatement } from "../../shared/contract/messages/join.ts";
import type { JoinBatch, JoinToken } from "./join-batch.ts";

/** Why a machine may not join. */
export const JOIN_REFUSALS = [
  "unknown-token", // no batch of this hub has the token
  "revoked", // the batch was revoked
  "expired", // the batch has expired
  "limit-reached", // as many machines as allowed have used the join file
  "other-fleet", // the join file is for another fleet
  "other-site", // the join file is for another site
  "unknown-root", // the hub does not know the root that the machine begins with
  "other-keys", // the site record has another `box` than the machine
  "retired", // the site record retires the site
  "too-many", // too many machines without a join file wait
] as const;

/** The texts are shown at the machine, to the person who installs it. */
export interface JoinRefusal {
  code: (typeof JOIN_REFUSALS)[number];
  detail: string;
  fix: string;
}

export interface JoinContext {
  fleet: string;
  hasRoot(digest: string): boolean;
  now: number;
  /** This is null if the machine has no join file, and undefined if its token is unknown. */
  file: { batch: JoinBatch; token: JoinToken } | null | undefined;
  /**
   * Returns the report keys of the machines that used the token. Without a join file, it returns
   * those of all machines that wait without one.
   */
  users(): ReadonlySet<string>;
}

/** Limits the machines that wait without a join file, because anybody can send such a request. */
const MAX_GUESTS = 100;
const NEW_FILE = "create a new one with `skerry join create`";

/**
 * Returns the reason why a machine that asks for the first time may not wait for its site record,
 * or null if it may.
 */
export function joinRefusal(statement: JoinStatement, context: JoinContext): JoinRefusal | null {
  const { fleet, hasRoot, file } = context;
  if (statement.fleet !== fleet) {
    const detail = `the machine wants to join fleet ${statement.fleet}, and this hub serves fleet ${fleet}`;
    return { code: "other-fleet", detail, fix: `use the address of a hub of fleet ${statement.fleet}` };
  }
  if (file === undefined) {
    const detail = "this hub does not know the join file";
    return { code: "unknown-token", detail, fix: `check that the file is for this hub, or ${NEW_FILE}` };
  }
  if (!hasRoot(statement.root)) return unknownRoot(statement);
  if (file !== null) return fileRefusal(statement, file, context);
  const users = context.users();
  if (users.has(statement.reportKey) || users.size < MAX_GUESTS) return null;
  const detail = `${users.size} machines without a join file wait at this hub, and that is its limit`;
  return { code: "too-many", detail, fix: `use a join file (\`skerry join create\`), or try again in an hour` };
}

/** This refusal also applies to machines that were already waiting. */
export function revokedRefusal({ name, revoked }: JoinBatch): JoinRefusal | null {
  if (revoked === null) return null;
  const detail = `the join file is not valid any more: ${revoked.by} revoked batch ${name}`;
  return { code: "revoked", detail, fix: NEW_FILE };
}

/**
 * Returns the reason why the machine cannot use the signed site record that has its report key, or
 * null if it can.
 */
export function recordRefusal({ box }: JoinStatement, { id, box: signed, retired }: SiteRecord): JoinRefusal | null {
  if (retired === true) {
    const detail = `the site record of ${id} has the keys of this machine, and retires the site`;
    return { code: "retired", detail, fix: `to use the machine again, sign a record of ${id} without \`retired\`` };
  }
  if (signed === undefined || signed === box) return null;
  const detail = `the site record of ${id} has the report key of this machine, and another \`box\``;
  return { code: "other-keys", detail, fix: `sign a record of ${id} with \`box: ${box}\`` };
}

export function unknownRoot({ root }: JoinStatement): JoinRefusal {
  return {
    code: "unknown-root",
    detail: `this hub does not know the root ${root}`,
    fix: "compare it with `skerry root show`; a new root is known once the hub has read the fleet repository",
  };
}

function fileRefusal(
  statement: JoinStatement,
  { batch, token }: { batch: JoinBatch; token: JoinToken },
  context: JoinContext,
): JoinRefusal | null {
  const revoked = revokedRefusal(batch);
  if (revoked !== null) return revoked;
  if (context.now >= batch.until) {
    const detail = `the join file of batch ${batch.name} was valid until ${formatTimestamp(batch.until)}`;
    return { code: "expired", detail, fix: NEW_FILE };
  }
  if (token.site !== undefined && statement.site !== token.site) {
    const detail = `the join file is for site ${token.site}, and the machine asks to be ${statement.site ?? "any site"}`;
    return { code: "other-site", detail, fix: `use the join file of this site, or ${NEW_FILE}` };
  }
  const users = context.users();
  if (users.has(statement.reportKey) || users.size < token.limit) return null;
  const detail =
    token.limit === 1
      ? "another machine has used this join file, and it is for one machine"
      : `${token.limit} machines have used this join file, and that is its limit`;
  return { code: "limit-reached", detail, fix: NEW_FILE };
}
