import type { MirrorIndex } from "./mirror-layout.ts";
import type { OpenFile } from "./source.ts";

/**
 * Access to the files of a mirror. Throws `unreachable`, and `malformed` for anything but a regular
 * file.
 */
export interface MirrorFiles {
  readonly address: string;
  /** This is cheap if the index has not changed since the last call. */
  index(): Promise<MirrorIndex>;
  open: OpenFile;
  close(): Promise<void>;
}

export async function readAll(file: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of file) chunks.push(chunk);
  return Buffer.concat(chunks);
}
