import { rm } from "node:fs/promises";
import { join } from "node:path";
import {
  imageFileList,
  imageFileQuery,
  UPLOAD_PART_BYTES,
  uploadAnswer,
  uploadQuery,
} from "../../../shared/contract/api/images.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { grantsFor, isLimited } from "../../../shared/grants/grant.ts";
import { listImageFiles, receivePart } from "../../../shared/mirror/image-files.ts";
import { type ApiRoute, type CommandRequest, commandRoute, readRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const PATH = "/api/v1/images";

type FileChange = CommandRequest<typeof PATH, { path: string }, unknown, "images">;

const LIST = readRoute({
  name: "listImageFiles",
  path: PATH,
  summary: "The files of images in the hub's mirror",
  answer: imageFileList,
  handle: async ({ seen: { mirror } }) => (mirror === null ? limited() : { files: await listImageFiles(mirror) }),
});

/** An upload cannot change what sites run, because they verify files against signed digests. */
const UPLOAD = commandRoute({
  name: "uploadImageFile",
  method: "post",
  path: PATH,
  summary: "Add the body, at most 1 MiB, to a file of an image",
  query: uploadQuery,
  maxBodyBytes: UPLOAD_PART_BYTES,
  answer: uploadAnswer,
  verbs: ["images"],
  sharedName: "the hub's token",
  handle: async (request) => {
    if (hasLimitedRole(request)) return limited();
    const { context, options, query } = request;
    const part = { ...query, size: Number(query.size), offset: Number(query.offset) };
    const bytes = new Uint8Array(await context.req.arrayBuffer());
    try {
      const received = await receivePart(options.mirror, { ...part, bytes });
      if (received === part.size) await record(request, "upload-image");
      return { received };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return problemResponse(error.code === "storage" ? "unavailable" : "bad-request", error.message, {
        fix: error.fix,
      });
    }
  },
});

const DELETE = commandRoute({
  name: "deleteImageFile",
  method: "delete",
  path: PATH,
  summary: "Delete a file of an image",
  query: imageFileQuery,
  answer: imageFileQuery,
  verbs: ["images"],
  sharedName: "the hub's token",
  handle: async (request) => {
    if (hasLimitedRole(request)) return limited();
    const { path } = request.query;
    await rm(join(request.options.mirror, path), { force: true });
    // The entry is written afterwards, because on a full disk the deletion frees the space for it.
    await record(request, "delete-image");
    return { path };
  },
});

export const IMAGE_ROUTES: readonly ApiRoute[] = [LIST, UPLOAD, DELETE];

async function record({ options, query, who, origin }: FileChange, action: string): Promise<void> {
  const change = { action, target: `file ${query.path}`, reason: null, before: null, after: null };
  await options.audit?.({ at: formatTimestamp(options.clock.now()), who, ...origin, ...change });
}

function hasLimitedRole({ caller }: FileChange): boolean {
  return caller.kind === "person" && grantsFor(caller.grants, "images").every(isLimited);
}

function limited(): Response {
  return problemResponse("forbidden", "all bundles share the files of images, and your role is limited to some");
}
