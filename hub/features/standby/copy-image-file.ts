import { basename } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { receivePart } from "../../../shared/mirror/image-files.ts";
import type { Source } from "../../../shared/source/source.ts";

/** Stores a file of another mirror like an upload, so an interrupted copy continues later. */
export async function copyImageFile(
  source: Pick<Source, "imageFile">,
  mirror: string,
  { path, size }: { path: string; size: number },
): Promise<void> {
  const file = { path, size, sha256: path.startsWith("images/blobs/") ? basename(path) : null };
  let offset = await receivePart(mirror, { ...file, offset: 0, bytes: new Uint8Array() });
  if (offset === size) return;
  for await (const bytes of (await source.imageFile?.(path, size, offset)) ?? [])
    offset = await receivePart(mirror, { ...file, offset, bytes });
  if (offset < size) throw new AppError("not-found", "the leader no longer has this file", { where: path });
}
