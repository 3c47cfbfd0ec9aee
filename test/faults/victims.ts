import { spawn } from "node:child_process";
import { createWriteStream, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { runInProcess } from "./in-process.ts";
import { LISTENS, type Orders } from "./killing-journal.ts";

export type ProgramName = "agent" | "hub" | "skerry";
/** `admin`: the hub's other commands. */
export type Bundled = ProgramName | "admin";

export interface Victim {
  /** `SIGKILL`, or the exit code. */
  ended: Promise<string>;
  /** Sends SIGTERM once the program handles it, and waits for its end. */
  stop(): Promise<string>;
  /** `SIGSTOP` and `SIGCONT`. */
  send(signal: NodeJS.Signals): void;
}

export interface Victims {
  /** Starts a process that is killed at its point. Its output is appended to `logFile`. */
  start(
    program: Bundled,
    args: readonly string[],
    orders: Orders,
    logFile: string,
    env?: Record<string, string>,
  ): Victim;
  /** Runs the same program inside of this process, without kills. That is faster. */
  resume(program: "agent" | "hub", config: string, logFile: string): Victim;
  remove(): void;
}

/** Bundles the programs with the killing journal. Bundles start three times as fast. */
export async function bundleVictims(): Promise<Victims> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-victims-"));
  const tree = join(import.meta.dirname, "../..");
  symlinkSync(join(tree, "node_modules"), join(dir, "node_modules"));
  await build({
    entryPoints: {
      agent: join(import.meta.dirname, "victim-agent.ts"),
      hub: join(import.meta.dirname, "victim-hub.ts"),
      skerry: join(import.meta.dirname, "victim-skerry.ts"),
      admin: join(import.meta.dirname, "victim-admin.ts"),
      "git-child": join(tree, "shared/source/git-child.ts"),
    },
    outdir: dir,
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    // These packages have native addons.
    external: ["better-sqlite3", "ssh2"],
    banner: { js: 'import { createRequire } from "node:module";\nconst require = createRequire(import.meta.url);' },
    // The programs start themselves where they are the main module; here the victims start them.
    define: { "import.meta.main": "false" },
    logLevel: "warning",
  });
  // Node would read the .js files as CommonJS first.
  writeFileSync(join(dir, "package.json"), '{"type":"module"}');
  // The hub needs the files of its page.
  mkdirSync(join(dir, "ui"));
  for (const file of ["app.js", "app.css"]) writeFileSync(join(dir, "ui", file), "");
  return {
    start: (program, args, orders, logFile, env) => {
      const child = spawn(process.execPath, [join(dir, `${program}.js`), ...args], {
        stdio: ["ignore", "pipe", "pipe"],
        env: {
          ...process.env,
          ...env,
          NODE_COMPILE_CACHE: join(dir, "compiled"),
          SKERRY_FAULTS: JSON.stringify(orders),
        },
      });
      const log = createWriteStream(logFile, { flags: "a" });
      child.stdout.pipe(log, { end: false });
      child.stderr.pipe(log, { end: false });
      const ended = new Promise<string>((resolve, reject) => {
        child.once("error", reject);
        child.once("close", (code, signal) => {
          log.end();
          resolve(String(signal ?? code));
        });
      });
      const listens = new Promise<void>((resolve) =>
        child.stdout.on("data", (chunk: Buffer) => {
          if (chunk.includes(LISTENS)) resolve();
        }),
      );
      return {
        ended,
        send: (signal) => void child.kill(signal),
        stop: async () => {
          await Promise.race([listens, ended]);
          child.kill("SIGTERM");
          return ended;
        },
      };
    },
    resume: (program, config, logFile) => runInProcess(program, config, logFile, dir),
    remove: () => rmSync(dir, { recursive: true, force: true }),
  };
}
