/** This file asks the Git history what people meant by the present content of a bundle's folder. */

import { equalJson } from "../../shared/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { type Rollout } from "../../shared/documents/rollout.ts";
import { type SiteRecord, siteRecord } from "../../shared/documents/site-record.ts";
import { ownValue } from "../../shared/own-value.ts";
import { readBundle } from "../build/build-bundle.ts";
import { ErrorList } from "../build/error-list.ts";
import { pinImages, readLock } from "../build/images/lock-file.ts";
import { readEncryptedFiles } from "../build/secrets/encrypted-files.ts";
import { unverifiedNumber } from "../git/document-history.ts";
import { type BundleFolder, findBlobs } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { entryIdsOf } from "./signed-documents.ts";

/** Matches what Git, GitHub and GitLab write, also in the message of a squash merge. */
const REVERT = /^(?:\* )?Revert "|^This reverts (?:commit [0-9a-f]{7}|merge request !\d)|^Reverts \S*#\d/m;
/** The revert of a revert brings a change back, and is no rollback. */
const REAPPLY = /^(?:\* )?(?:Reapply "|Revert "Revert ")/m;

export function isMarkedAsRevert(message: string): boolean {
  return REVERT.test(message) && !REAPPLY.test(message);
}

/**
 * Says how the folder's content has changed since the commit `treeish`. `reverted` means that only
 * reverts have changed it.
 */
export async function changeSince(since: BundleFolder): Promise<"none" | "reverted" | "edited"> {
  const log = ["-c", "log.showSignature=false", "log", "-z", "--no-merges", "--format=%H %B"];
  const entries = await gitText(since.folder, [...log, `${since.treeish}..HEAD`, "--", since.path]);
  let change: "none" | "reverted" = "none";
  for (const entry of entries.split("\0").filter((each) => each !== "")) {
    const [commit = ""] = entry.split(" ", 1);
    const [before, after] = await Promise.all(
      [`${commit}^`, commit].map((treeish) => contentAt({ ...since, treeish })),
    );
    if (before !== null && equalJson(before, after)) continue;
    if (!isMarkedAsRevert(entry.slice(commit.length + 1))) return "edited";
    change = "reverted";
  }
  return change;
}

/**
 * A comment or a README is no content. Returns null if the folder cannot be read at that commit.
 */
function contentAt(folder: BundleFolder): Promise<object | null> {
  return new ErrorList().attempt<object | null>(async () => {
    const { files, overlays, source } = await readBundle(folder);
    const pinned = pinImages([...files, ...(await readEncryptedFiles(folder, source))], await readLock(folder));
    return [pinned.files.map(({ object }) => object), overlays, source.policy, source.restartOnChange];
  }, null);
}

/** Returns a site whose values or secrets for the bundle have changed since the commit, or null. */
export async function siteWithOtherValues(
  folder: string,
  since: string,
  { bundle, sites }: Rollout,
): Promise<string | null> {
  const diff = await gitText(folder, [
    "diff",
    "--name-only",
    "--no-renames",
    "--diff-filter=M",
    since,
    "HEAD",
    "--",
    "sites/*.json",
  ]);
  const paths = diff.split("\n").filter((path) => path !== "");
  const bodies = await findBlobs(
    folder,
    paths.flatMap((path) => [`${since}:${path}`, `HEAD:${path}`]),
  );
  for (const index of paths.keys()) {
    const [before, after] = bodies.slice(2 * index, 2 * index + 2).map(parseRecord);
    if (
      before &&
      after &&
      matchesLabels(sites, after.labels) &&
      !equalJson(valuesAt(before, bundle), valuesAt(after, bundle))
    )
      return after.id;
  }
  return null;
}

/** Returns the plain values of a site for one bundle, and the ids of its secret values. */
export function valuesAt(record: SiteRecord, bundle: string, entries = entryIdsOf(record)): object {
  const secrets = Object.entries(entries).filter(([name]) => name.startsWith(`${bundle}/`));
  return { ...ownValue(record.values, bundle), ...Object.fromEntries(secrets) };
}

/** Reads a record from the history, without checking its signatures. */
export function parseRecord(body: Buffer | null): SiteRecord | undefined {
  return body !== null && unverifiedNumber(body) > 0 ? siteRecord.safeParse(JSON.parse(String(body))).data : undefined;
}
