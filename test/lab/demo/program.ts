import { type ChildProcess, spawn } from "node:child_process";
import { createWriteStream } from "node:fs";
import { createInterface } from "node:readline";

/** A process that logs to a file. */
export interface Program {
  readonly pid: number;
  readonly hasEnded: boolean;
  /**
   * Waits for a log line. Lines from before the call count, too. Rejects if the process ends, or
   * after `withinMs`.
   */
  line(wanted: (entry: Record<string, unknown>) => boolean, withinMs: number): Promise<Record<string, unknown>>;
  /** Sends SIGKILL, and waits for the end. */
  kill(): Promise<void>;
  /** Sends SIGTERM, and SIGKILL after 5 s. */
  stop(): Promise<void>;
}

/** `env` is added to the environment of this process. `node` is the command that runs the script. */
export function startProgram(
  name: string,
  script: string,
  args: readonly string[],
  logFile: string,
  env: Record<string, string> = {},
  [node = process.execPath, ...nodeArgs]: readonly string[] = [],
): Program {
  const options = { env: { ...process.env, ...env } };
  const child = spawn(node, [...nodeArgs, script, ...args], { ...options, stdio: ["ignore", "pipe", "pipe"] });
  const log = createWriteStream(logFile, { flags: "a" });
  const entries: Record<string, unknown>[] = [];
  const waiting = new Set<() => void>();
  const wakeAll = () => {
    for (const wake of waiting) wake();
  };
  createInterface({ input: child.stdout }).on("line", (text) => {
    log.write(`${text}\n`);
    try {
      entries.push(JSON.parse(text) as Record<string, unknown>);
    } catch {
      // Other output is in the file only.
    }
    wakeAll();
  });
  let errors = "";
  child.stderr.on("data", (chunk: Buffer) => {
    log.write(chunk);
    errors += chunk.toString();
  });
  const exited = new Promise<void>((resolve) =>
    child.once("exit", () => {
      resolve();
      wakeAll();
    }),
  );
  return {
    pid: child.pid ?? 0,
    get hasEnded() {
      return ended(child);
    },
    line: (wanted, withinMs) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(
          () => finish(new Error(`${name} did not log the expected line within ${withinMs / 1000} s; see ${logFile}`)),
          withinMs,
        );
        const check = () => {
          const entry = entries.find(wanted);
          if (entry !== undefined) finish(entry);
          else if (ended(child))
            finish(
              new Error(
                `${name} ended with ${child.exitCode ?? child.signalCode}: ${errors || JSON.stringify(entries.at(-1))}`,
              ),
            );
        };
        const finish = (result: Record<string, unknown> | Error) => {
          clearTimeout(timer);
          waiting.delete(check);
          if (result instanceof Error) reject(result);
          else resolve(result);
        };
        waiting.add(check);
        check();
      }),
    kill: async () => {
      if (!ended(child)) child.kill("SIGKILL");
      await exited;
    },
    stop: async () => {
      if (!ended(child)) child.kill("SIGTERM");
      const timer = setTimeout(() => child.kill("SIGKILL"), 5_000);
      await exited;
      clearTimeout(timer);
    },
  };
}

function ended(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}
