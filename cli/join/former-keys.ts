import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { gitText } from "../git/run-git.ts";

const PATCHES = ["log", "--format=", "--patch", "--text", "--no-color", "--no-ext-diff", "--no-textconv"];

/**
 * Returns the former report keys of these sites. They come from the operator's own Git history,
 * because the hub is not trusted to forget a machine. `commits` limits how many of the last commits
 * that changed these records are read.
 */
export async function formerKeys(folder: string, records: readonly SiteRecord[], commits = -1): Promise<Set<string>> {
  if (records.length === 0) return new Set();
  const files = records.map(({ id }) => `sites/${id}.json`);
  const history = await gitText(folder, [...PATCHES, `--max-count=${commits}`, "--", ...files]);
  const keys = new Set(history.match(/ssh-ed25519 [\w+/=]+/g));
  for (const { reportKeys } of records) for (const key of reportKeys) keys.delete(key);
  return keys;
}
