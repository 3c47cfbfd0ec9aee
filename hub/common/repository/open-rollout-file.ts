import { type Rollout, rolloutFile, withRolloutDefaults } from "../../../shared/documents/rollout.ts";
import { AppError } from "../../../shared/errors.ts";
import { decodeText } from "../../../shared/files/decode-text.ts";
import { readYamlWithLines } from "../../../shared/yaml/read-yaml.ts";

/** With all defaults. Throws what is wrong with the file, with its line. */
export function openRolloutFile(bytes: Uint8Array, path: string): { spec: Rollout; where(pointer: string): string } {
  const text = decodeText(bytes, path);
  const { value, where } = readYamlWithLines(text, path, rolloutFile);
  return { spec: withRolloutDefaults(value), where };
}

/** Replaces a JSON pointer in `where` by file and line. Other errors stay as they are. */
export function withLocation(error: unknown, where: (pointer: string) => string): unknown {
  if (!(error instanceof AppError) || error.where?.startsWith("/") !== true) return error;
  const { code, message, fix, cause } = error;
  return new AppError(code, message, { where: where(error.where), cause, ...(fix !== undefined && { fix }) });
}
