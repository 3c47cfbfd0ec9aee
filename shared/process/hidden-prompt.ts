import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { AppError } from "../errors.ts";
import { readLimitedStream } from "../files/file-size.ts";

/** A paste arrives in parts. Whatever is not read here goes to the shell and into its history. */
const QUIET_MS = 300;

/** Reads a secret from a prompt, or all of the standard input if that is not a terminal. */
export async function readHidden(question: string): Promise<Buffer> {
  if (!process.stdin.isTTY) return readLimitedStream(process.stdin, "standard input");
  const line = readHiddenLine(process.stdin, () => process.stderr.write(question));
  return Buffer.from(await line.finally(() => process.stderr.write("\n")));
}

/**
 * Reads one line from a terminal without showing it. Throws `usage` if several lines were pasted,
 * because a terminal changes line endings and the text would not arrive exactly.
 */
export async function readHiddenLine(input: Readable, ask: () => void): Promise<string> {
  // Without an output, nothing is echoed.
  const reader = createInterface({ input, terminal: true });
  ask();
  const lines: string[] = [];
  let quiet: NodeJS.Timeout | undefined;
  const wait = (): void => {
    clearTimeout(quiet);
    if (lines.length > 0) quiet = setTimeout(() => reader.close(), QUIET_MS);
  };
  reader.on("line", (line) => lines.push(line));
  input.on("data", wait);
  await new Promise((resolve) => reader.once("close", resolve));
  input.off("data", wait);
  clearTimeout(quiet);
  const [first = "", ...others] = lines;
  if (lines.length === 0 || [...others, reader.line].join("") === "") return first;
  throw new AppError("usage", "the pasted text has several lines, and the prompt takes only one", {
    fix: "save the text in a file outside of the repository, and pipe it in; `secret set` also has --from-file",
  });
}
