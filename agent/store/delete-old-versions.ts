import type { AgentStore, BundleState } from "./store.ts";

/** Keeps the running, committed and past versions of a bundle, and everything newer. */
export function deleteOldVersions(
  store: Pick<AgentStore, "versions" | "deleteVersion">,
  { bundle, running, committed, previous, earlier, past = [] }: BundleState,
): void {
  const needed = new Set([running, committed, previous, earlier, ...past].map((revision) => revision?.digest));
  for (const version of store.versions()) {
    const isOlder = version.pair[0] === running.pair[0] && version.pair[1] < running.pair[1];
    if (version.bundle === bundle && isOlder && !needed.has(version.digest)) store.deleteVersion(version.digest);
  }
}
