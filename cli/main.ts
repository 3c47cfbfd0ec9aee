import "../shared/process/require-node.ts";
import { runSkerry } from "./program.ts";

// A reader that closes the pipe early, such as `head`, must not stop a command halfway.
for (const stream of [process.stdout, process.stderr]) {
  stream.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EPIPE") throw error;
  });
}

async function readLine(question: string): Promise<string> {
  const { createInterface } = await import("node:readline");
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  return new Promise<string>((resolve) => {
    lines.once("close", () => resolve(""));
    lines.question(question, resolve);
  }).finally(() => lines.close());
}

function sayIfInterrupted(line: string): void {
  process.once("SIGINT", () => {
    process.stderr.write(`\n${line}\n`);
    process.kill(process.pid, "SIGINT");
  });
}

const { stdout, env } = process;
// Otherwise Windows would run a `git.exe` that somebody has pushed into the repository.
if (process.platform === "win32") env["NoDefaultCurrentDirectoryInExePath"] = "1";
const hasColour = stdout.isTTY && !env["NO_COLOR"] && env["TERM"] !== "dumb";
const progress = process.stderr.isTTY
  ? { writeStatus: (text: string) => void process.stderr.write(text) }
  : { logStatus: (line: string) => void process.stderr.write(`${line}\n`) };

process.exitCode = await runSkerry(process.argv.slice(2), {
  folder: process.cwd(),
  now: Date.now(),
  env,
  ...(!env["SKERRY_NO_PROGRESS"] && progress),
  readLine,
  sayIfInterrupted,
  isInteractive: process.stderr.isTTY && process.stdin.isTTY,
  readHidden: async (question) => (await import("../shared/process/hidden-prompt.ts")).readHidden(question),
  isOutputClosed: () => stdout.destroyed,
  ...(stdout.isTTY && { terminal: { columns: stdout.columns || 80, hasColour } }),
  print: (line) => stdout.write(`${line}\n`),
  printError: (line) => process.stderr.write(`${line}\n`),
});
