/** Requests to hold the site are files, so that they work while the agent is stopped. */
import { randomBytes } from "node:crypto";
import { closeSync, existsSync, openSync, readFileSync, readSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { syncFolderOf } from "../../../shared/files/sync-folder.ts";
import { watchFolder } from "../../../shared/files/watch-folder.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { HoldRequest } from "../../store/store.ts";

const MAX_REASON_LENGTH = 120;
const MOVED_HOLD_MS = 3_600_000;

const requestSchema = z.strictObject({
  id: textPattern("must be 8 digits from 0 to 9 and a to f", /^[0-9a-f]{8}$/),
  by: z.enum(["command", "page", "file"]),
  reason: z.string(),
  forMs: z.nullable(z.int().check(z.positive())),
});

export interface HoldFiles {
  /** `skerry-agent hold` and the status page write this file. */
  request: string;
  /** The site is held as long as this file exists. Its first line is the reason. */
  flag: string;
  /** After a failover, this file replaces the file `hold` of the node that the agent has left. */
  moved: string;
}

export function holdFiles(config: { dataDir: string; hold?: { file: string } | undefined }): HoldFiles {
  const { dataDir, hold } = config;
  const flag = hold?.file ?? join(dataDir, "hold");
  return { request: join(dataDir, "hold.json"), flag, moved: join(dataDir, "hold-moved.json") };
}

/**
 * Returns the content of the file `moved`. The program that wrote the file `hold` deletes it only
 * on its own node, so on another node the hold must expire by itself.
 */
export function movedHoldRequest(flagText: string, node: string): string {
  const reason = `from node ${node}: ${oneLine(flagText)}`;
  return JSON.stringify({ id: randomBytes(4).toString("hex"), by: "file", reason, forMs: MOVED_HOLD_MS });
}

export function readHoldRequests({ request, flag, moved }: HoldFiles): HoldRequest[] {
  const requests: HoldRequest[] = [];
  if (existsSync(flag)) requests.push({ by: "file", id: "file", reason: oneLine(readReason(flag)), forMs: null });
  for (const file of [request, moved]) if (existsSync(file)) requests.push(readRequestFile(file));
  return requests;
}

/** Calls `onChange` when a request may have changed. Returns a function that ends the watches. */
export function watchHoldFiles({ request, flag, moved }: HoldFiles, clock: Clock, onChange: () => void): () => void {
  const stops = [...Map.groupBy([request, flag, moved], (file) => dirname(file))].map(([folder, files]) => {
    // In the volume of a ConfigMap, the kubelet changes all files by replacing the link `..data`.
    const names = new Set(["..data", ...files.map((file) => basename(file))]);
    return watchFolder(folder, (name) => names.has(name), clock, onChange);
  });
  return () => stops.forEach((stop) => stop());
}

/** Replaces the previous request. Throws `storage`. */
export function writeHoldRequest(
  { request }: HoldFiles,
  { reason, ...rest }: Omit<z.infer<typeof requestSchema>, "id">,
): void {
  const draft = `${request}.new`;
  const body = { id: randomBytes(4).toString("hex"), ...rest, reason: oneLine(reason) };
  withStorageError(request, () => {
    writeFileSync(draft, JSON.stringify(body), { flush: true });
    renameSync(draft, request);
    syncFolderOf(request);
  });
}

/** Deletes all three files. Throws `storage`. */
export function releaseHold({ request, flag, moved }: HoldFiles): void {
  for (const file of [request, flag, moved]) {
    if (!existsSync(file)) continue;
    withStorageError(file, () => {
      rmSync(file);
      syncFolderOf(file);
    });
  }
}

function withStorageError(file: string, work: () => void): void {
  try {
    work();
  } catch (cause) {
    const code = cause instanceof Error && "code" in cause ? ` (${cause.code})` : "";
    throw new AppError("storage", `cannot change the hold of this site${code}`, {
      where: file,
      fix: "check the permissions of the folder and the free disk space",
      cause,
    });
  }
}

/** An unreadable request holds the site too, because somebody wanted a hold. */
function readRequestFile(file: string): HoldRequest {
  try {
    const parsed = requestSchema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    if (parsed.success) return { ...parsed.data, reason: oneLine(parsed.data.reason) };
  } catch {
    // The code below treats this like a file with invalid content.
  }
  return { by: "file", id: "unreadable", reason: `${file} cannot be read`, forMs: null };
}

function readReason(file: string): string {
  try {
    const handle = openSync(file, "r");
    try {
      const bytes = Buffer.alloc(4 * MAX_REASON_LENGTH);
      return bytes.toString("utf8", 0, readSync(handle, bytes));
    } finally {
      closeSync(handle);
    }
  } catch {
    // The site is held even if the file cannot be read.
    return "";
  }
}

/** Reasons are printed on terminals, so control characters are removed. */
export function oneLine(text: string): string {
  const [line = ""] = text.split(/[\r\n]/);
  return line
    .replaceAll(/[\p{Cc}\p{Cf}\u2028\u2029\uFFFD]/gu, " ")
    .trim()
    .slice(0, MAX_REASON_LENGTH)
    .toWellFormed();
}
