import type { FileCommit, FleetSource } from "../../../hub/repository/repository-state.ts";
import type { Files } from "../../lab/git/repository.ts";
import { type MemorySource, memorySource } from "../../support/source.ts";

/** The fleet repository in memory. */
export interface FleetMemory extends Omit<MemorySource, "source"> {
  source: FleetSource;
  /** Adds files to a branch. */
  add(branch: string, files: Files, subject: string): void;
  /** The last commit of each path. */
  changed: Map<string, FileCommit>;
}

export function fleetMemory(): FleetMemory {
  const memory = memorySource();
  const branches = new Map<string, Files>();
  const commit: MemorySource["commit"] = (branch, files, subject, anew) => {
    branches.set(branch, files);
    memory.commit(branch, files, subject, anew);
  };
  const { source, faults } = memory;
  const changed = new Map<string, FileCommit>();
  return {
    faults,
    changed,
    commit,
    add: (branch, files, subject) => commit(branch, { ...branches.get(branch), ...files }, subject),
    source: {
      ...source,
      files: async (head, folder) => {
        const branch = head.slice(0, head.lastIndexOf("#"));
        // With the same faults as other calls.
        await source.versions(head);
        return Object.entries(branches.get(branch) ?? {})
          .filter(([path]) => path.startsWith(`${folder}/`))
          .map(([path, bytes]) => ({ path, bytes: new Uint8Array(Buffer.from(bytes)) }))
          .toSorted((a, b) => (a.path < b.path ? -1 : 1));
      },
      lastCommits: async () => new Map(changed),
      // No earlier content of `main` is kept here.
      entries: async () => null,
      fileAt: async () => null,
    },
  };
}
