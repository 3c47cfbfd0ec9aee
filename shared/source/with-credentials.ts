import { followFiles } from "../files/follow-files.ts";
import { type CredentialFiles, readCredentials } from "../http/credential-files.ts";
import type { Source } from "./source.ts";

/**
 * Wraps a source so that it is reopened at the start of a poll if its credential files have
 * changed. Throws `config` if the files cannot be read initially.
 */
export function withCredentials<S extends Source>(
  files: CredentialFiles,
  open: (credentials: ReturnType<typeof readCredentials>) => S,
): S {
  let closed = Promise.resolve();
  const current = followFiles(
    files,
    () => open(readCredentials(files)),
    (old) => void (closed = old.close()),
  );
  const heads: Source["heads"] = async (only) => {
    const opened = current();
    Object.assign(source, opened, { heads });
    // The old source must be closed first, because the old and the new source use the same cache.
    await closed;
    return opened.heads(only);
  };
  const source: S = { ...current(), heads };
  return source;
}
