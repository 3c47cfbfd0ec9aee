import type { Journal } from "../shared/ports.ts";
import type { Progress } from "./output/progress.ts";
import type { Cell, Terminal } from "./output/table.ts";

export interface CliEnvironment {
  /** The working directory. */
  folder: string;
  /** Milliseconds since 1970. */
  now: number;
  print(line: string): void;
  printError(line: string): void;
  journal?: Journal;
  env?: Readonly<Record<string, string | undefined>>;
  /** Writes to a terminal, for the state of work that takes long; left out where there is none. */
  writeStatus?(text: string): void;
  /** Of standard output; left out where it is a file or a pipe. */
  terminal?: Terminal;
  /** Asks the person; empty without an answer. Left out where there is no person. */
  readLine?(question: string): Promise<string>;
  /** Standard input and standard error are a terminal, so a person can answer a question. */
  isInteractive?: boolean;
  /** All of standard input; in a terminal, one line that is not shown. */
  readHidden?(question: string): Promise<Buffer>;
  /** The reader of standard output has gone, so a command that never ends must end. */
  isOutputClosed?(): boolean;
}

/** Passed to every command. */
export interface CliContext extends Omit<CliEnvironment, "print"> {
  journal: Journal;
  env: Readonly<Record<string, string | undefined>>;
  /** Each text becomes one line, without control characters. */
  print(...lines: (string | readonly string[])[]): void;
  /** For text that is known to be safe. */
  printAsIs(text: string): void;
  printTable(rows: readonly (readonly Cell[])[]): void;
  /** Names with their values. */
  printDetails(rows: readonly (readonly Cell[])[]): void;
  /** Prints the whole answer in the format of `-o`. Without that option, it prints JSON. */
  printData(value: unknown): void;
  /** Prints one of several records as soon as it is known, such as one line of JSON. */
  printRecord(value: object): void;
  /** Prints each note as `<kind>: <note>` to stderr. */
  printNotes(kind: "warning" | "left out" | "alarm" | "rights" | "column", notes: readonly string[]): void;
  /** Shows in a terminal that work takes long. */
  progress: Progress;
  /** Exit code of a command that succeeds. */
  setExitCode(code: number): void;
  /** Absolute path of a file or folder that the user named. */
  path(file: string): string;
  /** The folder that `--repo` names. */
  repo(): string;
}
