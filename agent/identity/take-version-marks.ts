import type { NewEvent } from "../../shared/contract/messages/event.ts";
import type { AgentStore, VersionMarks } from "../store/store.ts";
import { isHigher } from "./site-backup.ts";

/**
 * Raises the version marks of the disk to those of the cluster, and returns the events that it has
 * stored. `at` is the time of these events.
 *
 * The disk gets each mark before the cluster does. So a disk that runs a bundle with lower marks is
 * an old copy, and does not know which version the cluster has. The agent forgets that bundle's
 * state, and continues as after the loss of its disk: it corrects no drift and cannot roll back,
 * and the marks decide which version may start.
 */
export function takeVersionMarks(
  store: AgentStore,
  ofCluster: ReadonlyMap<string, VersionMarks>,
  at: string,
): NewEvent[] {
  const ofDisk = store.versionMarks();
  const higher = [...ofCluster].filter(([bundle, marks]) => isHigher(marks, ofDisk.get(bundle)));
  if (higher.length === 0) return [];
  return store.transaction("keep.take", () =>
    higher.flatMap(([bundle, marks]) => {
      store.raiseVersionMarks(bundle, marks);
      const state = store.bundleState(bundle);
      if (state === null) return [];
      store.deleteBundleState(bundle);
      // The rows still say which objects to prune, but no longer what was last applied to them.
      const rows = store.inventory(bundle).map((row) => ({ ...row, desired: "", fields: null, live: null }));
      store.saveInventory(bundle, rows);
      const words = `the agent's disk is an old copy: it has ${bundle} ${state.running.version}, but the cluster records a later update. The agent leaves the objects as they are until it gets the current version`;
      const events: NewEvent[] = [{ at, kind: "refused", code: "rollback", bundle, words }];
      store.addEvents(events);
      return events;
    }),
  );
}
