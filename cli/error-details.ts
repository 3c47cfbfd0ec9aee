import { AppError, formatError } from "../shared/errors.ts";
import { VERSION } from "../shared/version.ts";

/** Returns the same error with other details. Anything but an `AppError` is returned unchanged. */
export function withDetails<T>(error: T, changes: { message?: string; where?: string; fix?: string }): T | AppError {
  if (!(error instanceof AppError)) return error;
  const { message = error.message, ...details } = changes;
  return new AppError(error.code, message, { where: error.where, fix: error.fix, ...details, cause: error });
}

/** Formats an error. A key that is unknown here may come from a colleague with a newer release. */
export function explainError(error: unknown): string {
  const isUnknownKey = error instanceof AppError && error.code === "schema" && error.subcode === "unknown-key";
  const line = formatError(error);
  if (!isUnknownKey) return line;
  return `${line}${line.endsWith("?") ? "" : "."} If the key is from a newer skerry than ${VERSION}, upgrade.`;
}

/**
 * Reads something about a bundle that the command only shows. If a file of that bundle does not fit
 * its schema, this prints a warning and returns an empty list, so that the command goes on.
 */
export async function withoutUnreadable<T>(
  { printNotes }: { printNotes(kind: "warning", notes: readonly string[]): void },
  bundle: string,
  work: () => Promise<T[]>,
): Promise<T[]> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "schema") throw error;
    printNotes("warning", [`the output leaves out ${bundle}: ${explainError(error)}`]);
    return [];
  }
}
