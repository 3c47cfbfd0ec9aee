import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import type { AgentStore } from "../store/store.ts";

/** Returns the digests of the versions that are assigned, running or committed, by bundle. */
export function neededDigests(store: AgentStore, assignments: AssignmentSet | null): Map<string, string[]> {
  const needed = new Map<string, string[]>();
  const add = (bundle: string, digest: string) => needed.set(bundle, [...(needed.get(bundle) ?? []), digest]);
  for (const { bundle, digest } of assignments?.items ?? []) add(bundle, digest);
  for (const { bundle, running, committed } of store.bundleStates()) {
    add(bundle, running.digest);
    if (committed !== null) add(bundle, committed.digest);
  }
  return needed;
}

/**
 * Returns the numbers of the site records of the revisions in use and of past versions, and the
 * number of the newest record.
 */
export function neededRecords(store: AgentStore, assignments: AssignmentSet | null): Set<number> {
  const revisions = store
    .bundleStates()
    .flatMap(({ running, committed, previous, past = [] }) => [running, committed, previous, ...past]);
  const needed = [...revisions, ...(assignments?.items ?? [])].flatMap((revision) => revision?.record ?? []);
  const adopted = [...store.adoptions().values()].flatMap(({ record }) => record ?? []);
  return new Set([...needed, ...adopted, store.latestRecord()?.number ?? 0]);
}
