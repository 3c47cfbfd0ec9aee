import { gunzipSync, gzipSync } from "node:zlib";
import type { V1Secret } from "@kubernetes/client-node";
import * as z from "zod/mini";
import { sha256 } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { STATE_SECRET } from "../../../shared/kubernetes/agent-failover.ts";
import type { AsJson, Metadata } from "../../../shared/kubernetes/api-types.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { storedImage } from "../images/image-store.ts";

/** Agents of other versions read this state too, so unknown keys are ignored. */
const siteState = z.object({
  tables: z.record(
    z.string(),
    z.array(z.record(z.string(), z.union([z.string(), z.number(), z.null(), z.object({ latin1: z.string() })]))),
  ),
  /** Small files of the data folder, by name. */
  files: z.record(z.string(), z.string()),
  images: z.array(storedImage),
});

/**
 * Everything that the agent needs on another node, except for keys and content. `content` lists the
 * SHA-256 of each file of the content.
 */
export type SiteState = z.infer<typeof siteState> & { content: string[] };

/** A Secret can hold at most 1 MiB. */
const MAX_BYTES = 1_000_000;
const MAX_UNPACKED_BYTES = 64 * MAX_BYTES;
/**
 * These parts are left out one after the other, until the rest fits. `content` is the list of
 * files, and the others are tables. A site that has lost its disk lacks these parts too.
 */
const DISPENSABLE = ["outbox", "versions", "inventory", "content"];
const CONTENT = "content.json.gz";
const LEFT_OUT = "left-out";

/**
 * `writer` is the holder of the failover Lease. `readVersion` is the resource version of the Secret
 * as it was last read. Throws `storage`.
 */
export function stateSecret(
  { content, ...state }: SiteState,
  writer: string,
  readVersion: string | null,
): { secret: KubeObject; leftOut: string[] } {
  const { apiVersion, kind, namespace, name } = STATE_SECRET;
  for (let count = 0; count <= DISPENSABLE.length; count += 1) {
    const leftOut = DISPENSABLE.slice(0, count);
    const tables = Object.fromEntries(Object.entries(state.tables).filter(([table]) => !leftOut.includes(table)));
    const packed = gzipSync(JSON.stringify({ ...state, tables }));
    const listed = leftOut.includes("content") ? null : gzipSync(JSON.stringify(content));
    if (packed.length + (listed?.length ?? 0) > MAX_BYTES) continue;
    const data = {
      writer: Buffer.from(writer).toString("base64"),
      "state.json.gz": packed.toString("base64"),
      ...(listed !== null && { [CONTENT]: listed.toString("base64") }),
      ...(count > 0 && { [LEFT_OUT]: Buffer.from(leftOut.join()).toString("base64") }),
    };
    const metadata = {
      name,
      namespace,
      ...(readVersion !== null && ({ resourceVersion: readVersion } satisfies Metadata)),
    } satisfies Metadata;
    return { secret: { apiVersion, kind, metadata, type: "Opaque", data } satisfies AsJson<V1Secret>, leftOut };
  }
  throw new AppError("storage", `the state of the site does not fit into the Secret ${name}`);
}

export function writerOf(secret: KubeObject): string {
  return bytesAt(secret, "writer").toString();
}

/** Throws if the Secret is damaged. */
export function stateOf(secret: KubeObject): SiteState {
  return { ...siteState.parse(unpack(secret, "state.json.gz")), content: contentOf(secret) ?? [] };
}

/** Returns null if the list of files did not fit. Throws if the Secret is damaged. */
export function contentOf(secret: KubeObject): string[] | null {
  return leftOutOf(secret).includes("content") ? null : z.array(sha256).parse(unpack(secret, CONTENT));
}

/** Returns the parts of the state that did not fit into the Secret. */
export function leftOutOf(secret: KubeObject): string[] {
  return bytesAt(secret, LEFT_OUT)
    .toString()
    .split(",")
    .filter((part) => part !== "");
}

function unpack(secret: KubeObject, key: string): unknown {
  return JSON.parse(gunzipSync(bytesAt(secret, key), { maxOutputLength: MAX_UNPACKED_BYTES }).toString());
}

function bytesAt(secret: KubeObject, key: string): Buffer {
  return Buffer.from(String(objectAt(secret, "data")[key] ?? ""), "base64");
}
