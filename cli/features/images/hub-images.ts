import { open } from "node:fs/promises";
import { imageFileList, imageFileQuery, UPLOAD_PART_BYTES, uploadAnswer } from "../../../shared/contract/api/images.ts";
import { digestOfFile } from "../../../shared/images/file-digest.ts";
import { hexOf } from "../../../shared/images/image-layout.ts";
import type { HubClient } from "../../hub-client.ts";
import type { ImageMirror } from "./image-mirror.ts";

const IMAGES = "/api/v1/images";

/** An interrupted upload resumes where the hub's copy ends. */
export function hubImages(hub: HubClient): ImageMirror {
  return {
    name: "the hub's mirror",
    open: async (path, maxBytes) => (await hub.mirrorFile("GET", path, maxBytes))?.body ?? null,
    sizeOf: async (path) => {
      const found = await hub.mirrorFile("HEAD", path, 0);
      return found === null ? null : Number(found.headers["content-length"]);
    },
    put: async (path, file, onSent) => {
      const sha256 = hexOf(await digestOfFile(file));
      await using input = await open(file, "r");
      const { size } = await input.stat();
      const part = Buffer.allocUnsafe(UPLOAD_PART_BYTES);
      let offset = 0;
      do {
        const body = part.subarray(0, (await input.read(part, 0, part.length, offset)).bytesRead);
        const query = new URLSearchParams({ path, sha256, size: String(size), offset: String(offset) });
        const request = { method: "POST", headers: { "content-type": "application/octet-stream" }, body } as const;
        offset = (await hub.send(uploadAnswer, `${IMAGES}?${query}`, request)).received;
        onSent(offset);
      } while (offset < size);
    },
    list: async () => (await hub.get(imageFileList, IMAGES)).files,
    remove: async (path) => {
      await hub.send(imageFileQuery, `${IMAGES}?${new URLSearchParams({ path })}`, { method: "DELETE" });
    },
  };
}
