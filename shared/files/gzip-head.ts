import { constants, gunzipSync } from "node:zlib";

/** Decompresses the first bytes of a gzip file as far as they go. Throws if they are damaged. */
export function gunzipHead(head: Uint8Array): Buffer {
  return gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH });
}
