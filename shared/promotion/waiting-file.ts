/**
 * `skerry apply` keeps the file `rollouts/<name>.waiting.json`. It lists the versions that are
 * published for the rollout, but that its rollout file does not name yet. The file starts no run,
 * so it needs no signature.
 */
import * as z from "zod/mini";
import { textPattern, version } from "../contract/documents/schema-types.ts";

const commit = textPattern("must be a Git commit id", /^[0-9a-f]{40,64}$/);

const waitingFile = z.object({
  kind: z.literal("WaitingVersions/v1"),
  /** The oldest version comes first. `merges` are the commits that have caused it, newest first. */
  waiting: z.array(z.object({ version, merges: z.array(commit) })),
  /** These versions have started after a wait, or have reached the sites within a later version. */
  waited: z.array(version),
});

export type WaitingFile = Omit<z.infer<typeof waitingFile>, "kind">;

export const NOTHING_WAITS: WaitingFile = { waiting: [], waited: [] };

export function waitingPath(rollout: string): string {
  return `rollouts/${rollout}.waiting.json`;
}

/** Returns null if the text is not such a file. */
export function parseWaitingFile(text: string): WaitingFile | null {
  try {
    const { waiting, waited } = waitingFile.parse(JSON.parse(text));
    return { waiting, waited };
  } catch {
    return null;
  }
}

/** Returns null if the file has nothing to say, and should be deleted. */
export function formatWaitingFile({ waiting, waited }: WaitingFile): string | null {
  if (waiting.length + waited.length === 0) return null;
  return `${JSON.stringify({ kind: "WaitingVersions/v1", waiting, waited }, null, 2)}\n`;
}
