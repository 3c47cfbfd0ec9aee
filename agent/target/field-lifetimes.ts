/** These tables say what ends each field of a bundle's state. The compiler asks for each row. */
import type { BundleState, LastingMemory, ThisUpdate } from "../store/store.ts";

/** The next update ends all of these. A commit, also that of a rollback, ends some earlier. */
const END_OF_THIS_UPDATE: Record<keyof ThisUpdate, "commit" | "next update"> = {
  open: "commit",
  spentMs: "commit",
  awaitsHub: "commit",
  canUndo: "commit",
  up: "next update",
  isRevert: "next update",
  jobs: "next update",
  givesBack: "next update",
  claims: "next update",
  lostClaim: "next update",
};

/** With `never`, only the code that writes the field removes something from it. */
const END_OF_MEMORY: Record<keyof LastingMemory, "commit" | "update after a commit" | "never"> = {
  passed: "commit",
  newReleases: "update after a commit",
  pruned: "never",
  caBundles: "never",
  stoppedPods: "never",
  replicasBefore: "never",
  takeovers: "never",
  siteKeys: "never",
  helmRevisions: "never",
  recreated: "never",
  losses: "never",
  admitted: "never",
  working: "never",
};

const ENDS: Readonly<Record<string, string>> = { ...END_OF_THIS_UPDATE, ...END_OF_MEMORY };

/** Returns what an update takes over from the state before it. */
export function memoryForNextUpdate(before: BundleState): LastingMemory {
  const hasEnded = (field: string): boolean => before.state === "committed" && ENDS[field] === "update after a commit";
  return Object.fromEntries(
    Object.entries(before).filter(([field]) => Object.hasOwn(END_OF_MEMORY, field) && !hasEnded(field)),
  );
}

export function withoutFieldsEndedByCommit(state: BundleState): BundleState {
  const kept = Object.entries(state).filter(([field]) => ENDS[field] !== "commit");
  return Object.fromEntries(kept) as unknown as BundleState;
}
