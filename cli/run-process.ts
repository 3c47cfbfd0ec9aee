import { type ExecFileException, type ExecFileOptions, execFile } from "node:child_process";

export type ProcessError = Error & Pick<ExecFileException, "code" | "killed" | "signal">;

export interface ProcessResult {
  /**
   * This is null after exit code 0. If the program did not start, `code` is a string such as
   * ENOENT.
   */
  error: ProcessError | null;
  stdout: Buffer;
  stderr: string;
}

interface ProcessOptions extends ExecFileOptions {
  input?: string | Uint8Array;
  /** This is called whenever the program has written to stderr. */
  onStderr?(): void;
}

export function runProcess(
  file: string,
  args: readonly string[],
  { input = "", onStderr, ...options }: ProcessOptions = {},
): Promise<ProcessResult> {
  return new Promise((resolve) => {
    const all = { maxBuffer: Number.POSITIVE_INFINITY, ...options, encoding: "buffer" } as const;
    const child = execFile(file, [...args], all, (error, stdout, stderr) =>
      resolve({ error, stdout, stderr: stderr.toString() }),
    );
    if (onStderr !== undefined) child.stderr?.on("data", onStderr);
    // A program that exits before it has read its input closes the pipe.
    child.stdin?.on("error", () => {});
    child.stdin?.end(input);
  });
}

/** Joins the output of a program into one line, for an error message. */
export function inOneLine(text: string): string {
  return text.trim().replaceAll(/\s*\n\s*/g, " | ");
}
