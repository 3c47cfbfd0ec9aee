/**
 * `skerry-agent adopt` writes a request file, and the running agent answers with another file in
 * the same folder.
 */
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, rmSync, watch, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";

const requestId = textPattern("must be 8 digits from 0 to 9 and a to f", /^[0-9a-f]{8}$/);
const request = z.union([
  z.strictObject({ id: requestId, folder: z.string() }),
  /** `back` names the bundle to roll back. */
  z.strictObject({ id: requestId, back: z.string() }),
]);
const answer = z.strictObject({ id: z.string(), failed: z.boolean(), lines: z.array(z.string()) });

export type AdoptRequest = z.infer<typeof request>;
export type AdoptAnswer = z.infer<typeof answer>;

export function adoptRequestDir(dataDir: string): string {
  return join(dataDir, "adopt");
}

/** Returns the id that the answer will have. */
export function writeRequest(requestDir: string, wanted: { folder: string } | { back: string }): string {
  const id = randomBytes(4).toString("hex");
  mkdirSync(requestDir, { recursive: true });
  write(join(requestDir, "request.json"), { id, ...wanted });
  return id;
}

/** Returns null if there is no readable request. */
export function readRequest(requestDir: string): AdoptRequest | null {
  return read(join(requestDir, "request.json"), request);
}

/**
 * Writes the answer before it deletes the request, so an agent that is killed in between processes
 * the request again.
 */
export function writeAnswer(requestDir: string, content: AdoptAnswer): void {
  write(join(requestDir, "answer.json"), content);
  if (readRequest(requestDir)?.id === content.id) rmSync(join(requestDir, "request.json"), { force: true });
}

export function readAnswer(requestDir: string, id: string): AdoptAnswer | null {
  const found = read(join(requestDir, "answer.json"), answer);
  return found?.id === id ? found : null;
}

/** Returns a function that stops the watch. */
export function onRequestChange(requestDir: string, onChange: () => void): () => void {
  mkdirSync(requestDir, { recursive: true });
  const watcher = watch(requestDir, onChange);
  return () => watcher.close();
}

function write(file: string, content: object): void {
  const draft = `${file}.new`;
  writeFileSync(draft, JSON.stringify(content), { flush: true });
  renameSync(draft, file);
}

function read<T>(file: string, schema: z.ZodMiniType<T>): T | null {
  try {
    const parsed = schema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    return parsed.success ? parsed.data : null;
  } catch {
    return null;
  }
}
