import { type SignedDocument } from "../ports.ts";

/**
 * Returns the JSON documents by path, each with its signatures from the files `<path>.<key>.sig`.
 */
export function signedDocuments(
  files: readonly { path: string; bytes: Uint8Array }[],
): ReadonlyMap<string, SignedDocument> {
  const documents = new Map<string, { body: Uint8Array; signatures: Map<string, string> }>();
  for (const { path, bytes } of files) {
    if (path.endsWith(".json")) documents.set(path, { body: bytes, signatures: new Map() });
  }
  for (const { path, bytes } of files) {
    const [, document = "", key = ""] = /^(.+\.json)\.([^/.]+)\.sig$/.exec(path) ?? [];
    documents.get(document)?.signatures.set(key, Buffer.from(bytes).toString("latin1"));
  }
  return documents;
}

/** Returns null if the path is not the path of a site record. */
export function siteOfPath(path: string): string | null {
  return /^sites\/([^/]+)\.json$/.exec(path)?.[1] ?? null;
}
