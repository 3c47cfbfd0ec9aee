import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Undo } from "../../lab/demo/undo.ts";
import { waitFor } from "../../support/wait.ts";

export interface MemoryLimit {
  /** This command starts Node within the limit, which also covers its child processes. */
  node: string[];
  /** Counts the processes that the kernel has killed for a lack of memory. */
  kills(): number;
}

/** Limits memory as a kubelet does, by a cgroup below that of this process. It needs cgroup v1. */
export function memoryLimit(name: string, bytes: number, undo: Undo): MemoryLimit {
  const [, own] = /^\d+:memory:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8")) ?? [];
  if (own === undefined) throw new Error("this machine does not have the memory controller of cgroup v1");
  const group = join("/sys/fs/cgroup/memory", own, `skerry-${name}-${process.pid}`);
  mkdirSync(group);
  undo.add(() => waitFor(() => rmdirSync(group)));
  writeFileSync(join(group, "memory.limit_in_bytes"), String(bytes));
  return {
    node: ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', group, process.execPath],
    kills: () => Number(/^oom_kill (\d+)$/m.exec(readFileSync(join(group, "memory.oom_control"), "utf8"))?.[1]),
  };
}
