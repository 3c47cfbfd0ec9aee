import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { Cluster } from "../../lab/demo/cluster.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitFor } from "../../support/wait.ts";

export const SKERRY = join(import.meta.dirname, "../../../dist/skerry.js");

/** Writes a kubeconfig with a context for each cluster of the lab, and returns its path. */
export function kubeconfigOf(clusters: Readonly<Record<string, Cluster>>): string {
  const all = Object.entries(clusters);
  const file = temporaryFile("kubeconfig");
  const config = {
    clusters: all.map(([name, { server }]) => ({ name, cluster: { server, "insecure-skip-tls-verify": true } })),
    users: all.map(([name, { adminToken }]) => ({ name, user: { token: adminToken } })),
    contexts: all.map(([name]) => ({ name, context: { cluster: name, user: name } })),
  };
  writeFileSync(file, JSON.stringify(config));
  return file;
}

/** Starts the built `skerry try` in a fleet repository. `env` needs `KUBECONFIG`. */
export function startTry(folder: string, args: readonly string[], env: Readonly<Record<string, string>>) {
  return watchCommand([process.execPath, SKERRY, "try", ...args], { cwd: folder, env: { ...process.env, ...env } });
}

export function watchCommand([program = "", ...args]: readonly string[], options: Parameters<typeof spawn>[2] = {}) {
  const child = spawn(program, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const exited = once(child, "close").then(([code]) => code as number | null);
  let output = "";
  let read = 0;
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += String(chunk)));
  return {
    exited,
    output: () => output,
    /** Waits for a text that comes after the one that the last call has found. */
    says: async (text: string) => {
      await waitFor(() => expect(output.slice(read)).toContain(text));
      read = output.indexOf(text, read) + text.length;
    },
    end: (signal: NodeJS.Signals = "SIGINT") => {
      child.kill(signal);
      return exited;
    },
  };
}
