import { createHash } from "node:crypto";
import { open } from "node:fs/promises";

/** Returns the digest as `sha256:...`. One buffer is reused, so the file may have any size. */
export async function digestOfFile(file: string): Promise<string> {
  await using input = await open(file, "r");
  const hash = createHash("sha256");
  const buffer = Buffer.allocUnsafe(256 * 1024);
  for (;;) {
    const { bytesRead } = await input.read(buffer);
    if (bytesRead === 0) return `sha256:${hash.digest("hex")}`;
    hash.update(buffer.subarray(0, bytesRead));
  }
}
