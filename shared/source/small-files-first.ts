import type { FileAnswer, FileRequest } from "../contract/messages/mirror-file.ts";
import type { MirrorFiles } from "./mirror-files.ts";
import { fileId, type MirrorIndex, mirrorPath, readIndex } from "./mirror-layout.ts";

/** Requests a file over the MQTT connection to the hub. Never rejects. */
export type AskForFile = (request: FileRequest) => Promise<FileAnswer>;

/** Tries `ask` first, and falls back to `files` for what `ask` cannot deliver. */
export function smallFilesFirst(files: MirrorFiles, ask: AskForFile): MirrorFiles {
  let last: { id: string; index: MirrorIndex } | null = null;
  return {
    ...files,
    index: async () => {
      const answer = await ask({ path: mirrorPath.index, ...(last && { has: last.id }) });
      if (answer.kind === "content") last = { id: fileId(answer.bytes), index: readIndex(answer.bytes) };
      else if (answer.kind !== "unchanged" || last === null) return files.index();
      return last.index;
    },
    open: async (path, maxBytes, start = 0) => {
      // Image files are too large for MQTT, so asking would only waste time.
      const answer = start > 0 || path.startsWith("images/") ? null : await ask({ path });
      if (answer?.kind === "missing") return null;
      if (answer?.kind !== "content") return files.open(path, maxBytes, start);
      return (async function* () {
        yield answer.bytes;
      })();
    },
  };
}
