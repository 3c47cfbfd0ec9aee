import * as z from "zod/mini";
import { count, sha256, textPattern, timestamp } from "../documents/schema-types.ts";

/**
 * These schemas describe the image files in the hub's mirror. Their paths are explained in
 * `docs/reference/mirror-rules.md`.
 */

/** By default, nginx accepts no larger request body. */
export const UPLOAD_PART_BYTES = 1024 * 1024;

const imageFilePath = textPattern(
  "must be the path of a blob or delta, as in images/blobs/sha256/0a1b...",
  /^images\/(?:(?:blobs\/sha256|uploads)\/[0-9a-f]{64}|deltas\/[0-9a-f]{64}-from-[0-9a-f]{64})$/,
);
const bytes = textPattern("must be a number of bytes", /^\d{1,15}$/);

export const imageFileQuery = z.object({ path: imageFilePath });

/**
 * The request body is the part of the file that starts at `offset`. `size` and `sha256` describe
 * the whole file.
 */
export const uploadQuery = z.object({ path: imageFilePath, size: bytes, sha256, offset: bytes });

/**
 * The next part must start at `received`, even if the sender expected the hub to have more or fewer
 * bytes.
 */
export const uploadAnswer = z.object({ received: count });

export const imageFile = z.object({ path: z.string(), size: count, writtenAt: timestamp });
export type ImageFile = z.infer<typeof imageFile>;

export const imageFileList = z.object({ files: z.array(imageFile) });
