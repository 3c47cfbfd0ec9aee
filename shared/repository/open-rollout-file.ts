import { type Rollout, rolloutFile, withRolloutDefaults } from "../contract/documents/rollout.ts";
import { AppError } from "../errors.ts";
import { decodeText } from "../files/decode-text.ts";
import { readYamlWithLines } from "../yaml/read-yaml.ts";

/** Parses a rollout file and fills in its defaults. Errors name the line in the file. */
export function openRolloutFile(bytes: Uint8Array, path: string): { spec: Rollout; where(pointer: string): string } {
  const text = decodeText(bytes, path);
  const { value, where } = readYamlWithLines(text, path, rolloutFile);
  return { spec: withRolloutDefaults(value), where };
}

/**
 * If an error's `where` is a JSON pointer, adds the file and line. Other errors are returned
 * unchanged.
 */
export function withLocation(error: unknown, where: (pointer: string) => string): unknown {
  if (!(error instanceof AppError) || error.where?.startsWith("/") !== true) return error;
  const { code, message, fix, cause } = error;
  return new AppError(code, message, { where: where(error.where), cause, ...(fix !== undefined && { fix }) });
}
