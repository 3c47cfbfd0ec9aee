import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Context, Hono } from "hono";
import { imageFileQuery, UPLOAD_PART_BYTES, uploadQuery } from "../../../shared/api/images.ts";
import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { grantsFor, isLimited } from "../../../shared/grants/grant.ts";
import { listImageFiles, receivePart } from "../../../shared/mirror/image-files.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { limitBody } from "../request-body.ts";

const IMAGES_PATH = "/api/v1/images";

/**
 * An upload cannot change what sites run, because sites verify each file against signed digests.
 */
export function addImageRoutes(
  app: Hono,
  { mirror, audit, clock }: Pick<ApiOptions, "mirror" | "audit" | "clock">,
): void {
  const record = (context: Context, who: string, action: string, path: string) => {
    const change = { action, target: `file ${path}`, reason: null, before: null, after: null };
    return audit?.({ at: formatTimestamp(clock.now()), who, ...originOf(context), ...change });
  };
  app.get(IMAGES_PATH, async (context) =>
    seenBy(context).mirror === null ? limited() : context.json({ files: await listImageFiles(mirror) }),
  );
  app.post(IMAGES_PATH, limitBody(UPLOAD_PART_BYTES), async (context) => {
    const who = whoChanges(context);
    if (who instanceof Response) return who;
    const { path, sha256, ...query } = validate(uploadQuery, context.req.query(), "query");
    const [size, offset] = [Number(query.size), Number(query.offset)];
    const bytes = new Uint8Array(await context.req.arrayBuffer());
    try {
      const received = await receivePart(mirror, { path, sha256, size, offset, bytes });
      if (received === size) await record(context, who, "upload-image", path);
      return context.json({ received });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return problemResponse(error.code === "storage" ? "unavailable" : "bad-request", error.message, {
        fix: error.fix,
      });
    }
  });
  app.delete(IMAGES_PATH, async (context) => {
    const who = whoChanges(context);
    if (who instanceof Response) return who;
    const { path } = validate(imageFileQuery, context.req.query(), "query");
    await rm(join(mirror, path), { force: true });
    // The entry is written afterwards, because on a full disk the deletion frees the space for it.
    await record(context, who, "delete-image", path);
    return context.json({ path });
  });
}

function whoChanges(context: Context): string | Response {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  if (caller.kind === "shared") return "the hub's token";
  const who = authorize(caller, "images", undefined);
  return who instanceof Response || !grantsFor(caller.grants, "images").every(isLimited) ? who : limited();
}

function limited(): Response {
  return problemResponse("forbidden", "all bundles share the files of images, and your role is limited to some");
}
