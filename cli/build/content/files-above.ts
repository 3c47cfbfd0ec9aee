/**
 * Kustomize reads no file above the folder of a kustomization, but Flux does. Kustomize's option
 * for that would open the whole disk, so each such file of the commit is copied into the
 * kustomization's temporary folder instead.
 */
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { dirname, join, posix, relative, sep } from "node:path";
import { isScalar, parseDocument } from "yaml";
import { parseJsonPointer } from "../../../shared/contract/documents/validate.ts";
import { withoutParents } from "./chart-source.ts";

const COPIES = ".files-above";

/** Paths are relative to the bundle's folder. */
export interface Kustomization {
  path: string;
  text: string;
  references: { reference: string; pointer: string }[];
}

/**
 * `content` is the temporary copy of the bundle's folder, and `files` has the paths of all its
 * files.
 */
export async function copyFilesAbove(
  content: string,
  { path, text, references }: Kustomization,
  files: ReadonlySet<string>,
): Promise<void> {
  const folder = posix.dirname(path);
  const document = parseDocument(text);
  const edits: { start: number; end: number; value: string }[] = [];
  for (const { reference, pointer } of references) {
    // A generator may name the key for a file, as in `key=../file`.
    const [, key = "", file = ""] = /^([\w.-]+=)?(.*)$/s.exec(reference) ?? [];
    const target = relative(content, join(content, folder, file)).replaceAll(sep, "/");
    const node = document.getIn(parseJsonPointer(pointer), true);
    const isAbove = !join(content, target).startsWith(join(content, folder, sep));
    if (!isAbove || !files.has(target) || !isScalar(node) || node.range == null) continue;
    const name = `${COPIES}/${withoutParents(target)}`;
    const copy = join(content, folder, name);
    await mkdir(dirname(copy), { recursive: true });
    await copyFile(join(content, target), copy);
    edits.push({ start: node.range[0], end: node.range[1], value: JSON.stringify(`${key}${name}`) });
  }
  const changed = edits
    .toSorted((a, b) => b.start - a.start)
    .reduce((all, { start, end, value }) => `${all.slice(0, start)}${value}${all.slice(end)}`, text);
  if (changed !== text) await writeFile(join(content, path), changed);
}
