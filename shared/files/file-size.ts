import { AppError } from "../errors.ts";

/** One Kubernetes object may take 1.5 MiB, and a file may hold many. */
export const MANIFEST_MAX_BYTES: number = 64 * 1024 * 1024;

/** Throws `too-large` for a file that no build or import reads, whatever its format is. */
export function requireFileSize(bytes: number, file: string): void {
  if (bytes <= MANIFEST_MAX_BYTES) return;
  const message = `the file has ${bytes} bytes, and the limit is ${MANIFEST_MAX_BYTES}`;
  throw new AppError("too-large", message, { where: file, fix: "divide the file, or remove it" });
}
