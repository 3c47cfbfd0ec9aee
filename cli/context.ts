import type { Journal } from "../shared/ports.ts";
import type { Progress } from "./output/progress.ts";
import type { Cell, Terminal } from "./output/table.ts";

export interface CliEnvironment {
  /** This is the working directory. */
  folder: string;
  /** This is the current time in milliseconds since 1970. */
  now: number;
  print(line: string): void;
  printError(line: string): void;
  journal?: Journal;
  env?: Readonly<Record<string, string | undefined>>;
  /** Writes the progress of long work to a terminal. It is left out if there is no terminal. */
  writeStatus?(text: string): void;
  /** Without a terminal, this prints the progress of long work as whole lines. */
  logStatus?(line: string): void;
  /**
   * Describes the terminal of standard output. It is left out if the output is a file or a pipe.
   */
  terminal?: Terminal;
  /**
   * Asks the person a question, and returns an empty string without an answer. It is left out if
   * there is nobody to ask.
   */
  readLine?(question: string): Promise<string>;
  /** Is true if standard input and standard error are a terminal, so that a person can answer. */
  isInteractive?: boolean;
  /** Reads all of standard input. In a terminal, it reads one line without showing it. */
  readHidden?(question: string): Promise<Buffer>;
  /** From now on, Ctrl-C prints this line before it ends the command. */
  sayIfInterrupted?(line: string): void;
  /** Returns true if standard output was closed, so that an endless command knows to stop. */
  isOutputClosed?(): boolean;
}

/** Every command receives this context. */
export interface CliContext extends Omit<CliEnvironment, "print"> {
  journal: Journal;
  env: Readonly<Record<string, string | undefined>>;
  /** Prints each text as one line, without control characters. */
  print(...lines: (string | readonly string[])[]): void;
  /** Prints text unchanged, so the text must be known to be safe. */
  printAsIs(text: string): void;
  printTable(rows: readonly (readonly Cell[])[]): void;
  /** Prints rows that each consist of a name and its value. */
  printDetails(rows: readonly (readonly Cell[])[]): void;
  /** Prints the whole answer in the format of `-o`. Without that option, it prints JSON. */
  printData(value: unknown): void;
  /** Prints one of several records as soon as it is known, such as one line of JSON. */
  printRecord(value: object): void;
  /** Prints each note as `<kind>: <note>` to stderr. */
  printNotes(
    kind: "warning" | "left out" | "unused" | "alarm" | "rights" | "column" | "id" | "waiting",
    notes: readonly string[],
  ): void;
  /** Shows the progress of long work in a terminal. */
  progress: Progress;
  /** Sets the exit code of a command that ends without an error. */
  setExitCode(code: number): void;
  /** Returns the absolute path of a file or folder that the user named. */
  path(file: string): string;
  /** Returns the folder that `--repo` names. */
  repo(): string;
}
