/** This file asks the Git history what people meant by the present content of a bundle's folder. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { type SiteRecord, siteRecord } from "../../shared/contract/documents/site-record.ts";
import { ownValue } from "../../shared/own-value.ts";
import { followedPaths } from "../build/content/hotfix-files.ts";
import { contentAt } from "../build/source-content.ts";
import { unverifiedNumber } from "../git/document-history.ts";
import { type BundleFolder, findBlobs, treeAt } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { entryIdsOf, type RecordState } from "./signed-documents.ts";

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

/** Works like `changeSince`, but returns null if there was no revert, which needs no build. */
export async function revertSince(since: BundleFolder): Promise<"reverted" | "mixed" | null> {
  const change = (await commitsSince(since)).some(({ kind }) => kind === "reverted") ? await changeSince(since) : null;
  return change === "reverted" || change === "mixed" ? change : null;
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

/** Returns the sites whose plain values, and those whose secrets, have changed since the commit. */
export async function sitesWithOtherValues(
  folder: string,
  since: string,
  { bundle, sites }: Rollout,
  states: ReadonlyMap<string, RecordState>,
): Promise<Record<"values" | "secrets", string[]>> {
  const diff = await gitText(folder, ["diff", "--name-only", "--no-renames", since, "--", "sites/*.json"]);
  const signed = new Set(diff.split("\n"));
  // A plan has signed nothing, but must count the edits that `apply` signs before it gets here.
  const changed = [...states.values()].filter(
    ({ record, entries }) =>
      matchesLabels(sites, record.labels) && (entries !== undefined || signed.has(`sites/${record.id}.json`)),
  );
  const bodies = await findBlobs(
    folder,
    changed.map(({ record }) => `${since}:sites/${record.id}.json`),
  );
  const old = bodies.map(parseRecord);
  // A record that cannot be read may have had any values, but a new site has had none.
  const differingIn = (part: "values" | "secrets"): string[] =>
    changed.flatMap(({ record, entries }, index) => {
      const before = old[index] && valuesAt(old[index], bundle)[part];
      return bodies[index] === null || equalJson(before, valuesAt(record, bundle, entries)[part]) ? [] : record.id;
    });
  return { values: differingIn("values"), secrets: differingIn("secrets") };
}

/** Returns the plain values of a site for one bundle, and the ids of its secret values. */
export function valuesAt(
  record: SiteRecord,
  bundle: string,
  entries = entryIdsOf(record),
): Record<"values" | "secrets", object> {
  const secrets = Object.entries(entries).filter(([name]) => name.startsWith(`${bundle}/`));
  return { values: ownValue(record.values, bundle) ?? {}, secrets: Object.fromEntries(secrets) };
}

/** Reads a record from the history, without checking its signatures. */
export function parseRecord(body: Buffer | null): SiteRecord | undefined {
  return body !== null && unverifiedNumber(body) > 0 ? siteRecord.safeParse(JSON.parse(String(body))).data : undefined;
}
