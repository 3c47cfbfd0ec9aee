import { userInfo } from "node:os";
import type { AuditEntry } from "../../shared/audit/entry.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";

type Change = Pick<AuditEntry, "action" | "target" | "before" | "after">;

/** Creates the audit entry for a change made with `skerry-hub` on the hub's machine. */
export function commandEntry(at: number, change: Change): AuditEntry {
  const origin = { by: "command", address: null, claimedAddress: null } as const;
  return { at: formatTimestamp(at), who: systemUser(), ...origin, reason: null, ...change };
}

function systemUser(): string {
  const sudo = process.env["SUDO_USER"];
  try {
    const { username } = userInfo();
    return sudo === undefined ? username : `${username} (sudo by ${sudo})`;
  } catch {
    // A container can run as a user without a name.
    return `user ${process.getuid?.() ?? "unknown"}`;
  }
}
