import type { SiteProgress } from "../rollout/model/site-progress.ts";
import type { SiteAssignment } from "../store/store.ts";

/**
 * The rows say `return` for the glossary's rollback. Released hubs wrote this name, so it stays in
 * the rows, and the rest of the hub uses the word of the glossary.
 */

type AssignedByBundle = SiteAssignment["assigned"];

export function progressToRow(progress: SiteProgress): SiteProgress {
  return withKeyRenamed(progress, "rollbackTo", "returnTo");
}

export function progressFromRow(row: SiteProgress): SiteProgress {
  return withKeyRenamed(row, "returnTo", "rollbackTo");
}

export function assignedToRow(assigned: AssignedByBundle): AssignedByBundle {
  return withKindRenamed(assigned, "rollback", "return");
}

export function assignedFromRow(row: AssignedByBundle): AssignedByBundle {
  return withKindRenamed(row, "return", "rollback");
}

function withKeyRenamed<T extends object>(value: T, from: string, to: string): T {
  if (!(from in value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key === from ? to : key, each])) as T;
}

function withKindRenamed(assigned: AssignedByBundle, from: string, to: string): AssignedByBundle {
  if (!Object.values(assigned).some(({ kind }) => kind === from)) return assigned;
  return Object.fromEntries(
    Object.entries(assigned).map(([bundle, each]) => [bundle, each.kind === from ? { ...each, kind: to } : each]),
  ) as AssignedByBundle;
}
