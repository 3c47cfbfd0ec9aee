import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { remembered } from "../git/git-session.ts";

/** Works like `openRolloutFile`, but a command parses each text only once. */
export function openRolloutOnce(text: string, file: string): Promise<ReturnType<typeof openRolloutFile>> {
  return remembered(["opened rollout", file, text], async () => openRolloutFile(Buffer.from(text), file));
}
