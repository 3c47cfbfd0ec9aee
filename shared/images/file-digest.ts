import { createHash } from "node:crypto";
import { withFile } from "../files/with-file.ts";

/** Returns the digest as `sha256:...`. One buffer is reused, so the file may have any size. */
export function digestOfFile(file: string): Promise<string> {
  return withFile(file, "r", async (input) => {
    const hash = createHash("sha256");
    const buffer = Buffer.allocUnsafe(256 * 1024);
    for (;;) {
      const { bytesRead } = await input.read(buffer);
      if (bytesRead === 0) return `sha256:${hash.digest("hex")}`;
      hash.update(buffer.subarray(0, bytesRead));
    }
  });
}
