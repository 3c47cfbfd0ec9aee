import { AppError, allErrorsIn, formatError } from "../errors.ts";

/** Prints the error to standard error. The exit code is 2 for wrong usage, and 1 otherwise. */
export function exitWithError(program: string, error: unknown): never {
  for (const cause of allErrorsIn(error)) process.stderr.write(`${program}: ${formatError(cause)}\n`);
  process.exit(error instanceof AppError && error.code === "usage" ? 2 : 1);
}
