/** This file reads which commits have changed the content of a folder, and which are reverts. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { followedPaths } from "../build/content/hotfix-files.ts";
import { contentAt } from "../build/source-content.ts";
import { remembered } from "../git/git-session.ts";
import { type BundleFolder, treeAt } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";

/** A title begins like this at Git, GitHub, GitLab and Azure DevOps, or by Conventional Commits. */
const TITLE = String.raw`(?:Merged PR \d+: )?(?:Revert ["']|[Rr]evert(?:\([^)\n]*\))?!?: "?)`;
/** A squash merge lists the messages of its commits. */
const LINE = String.raw`^(?:\* )?`;
/** These lines name what was reverted. Gitea writes the last one. */
const REFERENCE = String.raw`This reverts (?:commit [0-9a-f]{7}|merge request !\d)|Reverts \S*[#!]\d|revert [0-9a-f]{40}`;
const REVERT = new RegExp(`${LINE}(?:${TITLE}|${REFERENCE})`, "m");
/** The revert of a revert brings a change back, and is no rollback. */
const REAPPLY = new RegExp(`${LINE}(?:Reapply "|(?:${TITLE}|revert )(?:${TITLE}|revert [0-9a-f]{40}))`, "m");

export function isMarkedAsRevert(message: string): boolean {
  return REVERT.test(message) && !REAPPLY.test(message);
}

/** With `reverted`, only reverts have changed the content. With `mixed`, edits have too. */
type FolderChange = "none" | "reverted" | "edited" | "mixed";

/** Returns the commits since `treeish` that have changed the folder's files, newest first. */
async function commitsSince(since: BundleFolder): Promise<{ commit: string; kind: "reverted" | "edited" }[]> {
  const log = ["-c", "log.showSignature=false", "log", "-z", "--no-merges", "--format=%H %B"];
  const paths = [...(await followedPaths(since)), ...(await followedPaths({ ...since, treeish: "HEAD" }))];
  const entries = await gitText(since.folder, [...log, `${since.treeish}..HEAD`, "--", ...paths]);
  return [...entries.matchAll(/(\w+) ([^\0]*)/g)].map(([, commit = "", message = ""]) => ({
    commit,
    kind: isMarkedAsRevert(message) ? "reverted" : "edited",
  }));
}

/** Says how many of the changes were reverts. If none was, this needs no build. */
export function revertsSince(since: BundleFolder): Promise<"all" | "some" | null> {
  return remembered(["reverts since", since.folder, since.path, since.treeish], async () => {
    if ((await commitsSince(since)).every(({ kind }) => kind !== "reverted")) return null;
    const change = await changeSince(since);
    return change === "reverted" ? "all" : change === "mixed" ? "some" : null;
  });
}

/** Says how the folder's content has changed since the commit `treeish`. */
export async function changeSince(since: BundleFolder): Promise<FolderChange> {
  let change: FolderChange = "none";
  for (const { commit, kind } of await commitsSince(since)) {
    if (kind === change) continue;
    const [before, after] = await Promise.all(
      [`${commit}^`, commit].map((treeish) => contentAt({ ...since, treeish })),
    );
    if (before !== null && equalJson(before, after)) continue;
    // Shared files go on changing after the folder was deleted.
    if (before === null && (await treeAt({ ...since, treeish: commit })) === null) continue;
    if (change !== "none") return "mixed";
    change = kind;
  }
  return change;
}
