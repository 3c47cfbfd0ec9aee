import * as z from "zod/mini";
import { shortDigest, textPattern } from "../documents/schema-types.ts";

/**
 * A site reads small files of the hub's mirror over its MQTT connection, which saves a second TLS
 * handshake and a login. These messages are not signed: the site has already authenticated the
 * connection, and it verifies the files like those from any other source.
 */

/** A hub that accepts `up/file` sends this header in its answer to the WebSocket handshake. */
export const FILES_HEADER = "skerry-files";
/**
 * The limit is low because pings queue behind a file, and the slowest links carry 100 bytes a
 * second.
 */
export const SMALL_FILE_MAX_BYTES = 4 * 1024;

const fileRequest = z.object({
  path: textPattern("must be the path of a file for sites", /^(?:\w[\w.+-]*\/)*\w[\w.+-]*\.zst$/),
  /** The `fileId` of the copy that the site has. */
  has: z.optional(shortDigest),
});
export type FileRequest = z.infer<typeof fileRequest>;

/** `use-https` means that the file is too large, or cannot be sent over MQTT for another reason. */
export type FileAnswer = { kind: "content"; bytes: Uint8Array } | { kind: "unchanged" | "missing" | "use-https" };
export const USE_HTTPS: FileAnswer = { kind: "use-https" };

/** The first byte of an answer is an index into this list. The file's content follows. */
const ANSWER_KINDS = ["content", "unchanged", "missing", "use-https"] as const;

export function encodeFileRequest(request: FileRequest): Buffer {
  return Buffer.from(JSON.stringify(request));
}

/** Returns null if the frame is not a valid request. */
export function readFileRequest(frame: Uint8Array): FileRequest | null {
  try {
    return fileRequest.parse(JSON.parse(Buffer.from(frame).toString()));
  } catch {
    return null;
  }
}

export function encodeFileAnswer(answer: FileAnswer): Buffer {
  const first = Buffer.of(ANSWER_KINDS.indexOf(answer.kind));
  return answer.kind === "content" ? Buffer.concat([first, answer.bytes]) : first;
}

/** An answer that cannot be understood is treated as `use-https`. */
export function readFileAnswer(frame: Uint8Array): FileAnswer {
  const kind = ANSWER_KINDS[frame[0] ?? -1];
  if (kind === undefined || frame.length > 1 + SMALL_FILE_MAX_BYTES) return USE_HTTPS;
  return kind === "content" ? { kind, bytes: frame.subarray(1) } : { kind };
}
