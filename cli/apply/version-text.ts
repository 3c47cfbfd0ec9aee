import { jsonPointer } from "../../shared/documents/validate.ts";
import { type Difference } from "../../shared/kubernetes/json-differences.ts";
import { commitChanges } from "../build/content/locked-git.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { changesBetween, diffBundles, formatDifference, removalEffect } from "../inspect/diff-bundles.ts";

export function moveTitle(name: string, from: string | undefined, to: string, isRollback: boolean): string {
  if (isRollback) return `ROLLBACK of ${name} ${from} -> ${to}, which skips waves, soaks, windows and freezes`;
  return from === to ? `${name} ${to}, with a changed rollout file` : `${name} ${from ?? "(new)"} -> ${to}`;
}

export function describeVersion(
  before: BundleVersion | null,
  after: BundleVersion,
  remarks: ReadonlyMap<string, string> = new Map(),
): string[] {
  const { epoch, seq, prev, floor, source, remove } = after.manifest;
  const base = { manifest: { ...(before ?? after).manifest, epoch, seq, prev, floor }, files: before?.files ?? [] };
  const restarting = changesBetween(base, after).filter(
    ({ name, fields }) => name.startsWith("apps/v1 ") && fields.some(({ path }) => path[1] === "template"),
  );
  const notes = new Map([...restarting.map(({ name }) => [name, "restarts its Pods"] as const), ...remarks]);
  const lines = diffBundles(base, after, { notes, format: formatField });
  return [
    ...commitChanges(before?.manifest.source.inputs ?? {}, source.inputs),
    ...(remove === true ? [removalEffect([base], after)] : []),
    ...(lines.length > 0 ? lines : ["the same objects"]),
  ];
}

/** More people may read a plan than the repository, so it shows no value of any Secret. */
function formatField(field: Difference, isSecret: boolean): string {
  const { path, before, after } = field;
  if (isSecret) return `${jsonPointer(path)} changes`;
  if (path.at(-1) !== "image" || typeof before !== "string" || typeof after !== "string")
    return formatDifference(field);
  // The digests are shown only if nothing else differs.
  const [from, to] = [before, after].map((image) => image.split("@")[0]);
  return from === to ? formatDifference(field) : `image ${from} -> ${to}`;
}
