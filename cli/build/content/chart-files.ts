/**
 * This file reads and changes the templates of a chart and its dependencies, including those in
 * archives.
 */
import { posix } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { parseDocument } from "yaml";
import { requireFileSize } from "../../../shared/files/file-size.ts";
import { isJsonObject, type JsonObject, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type BundleFolder, filesAt, readFiles } from "../../git/repository.ts";
import { requireBoundedYaml } from "./input-limits.ts";

/** Maps paths in the repository to texts. In these paths, an archive stands for its top folder. */
export type ChartFiles = ReadonlyMap<string, string>;

const CHART_MAX_BYTES = 64 * 1024 * 1024;
const MAX_NESTED_ARCHIVES = 8;
const TAR_BLOCK = 512;
const PARSED_BY_HELM = /\/(?:Chart|requirements|values|crds\/.*)\.(?:ya?ml|lock)$/;
const WANTED = /\/templates\/|\.tgz$|\/(?:Chart|requirements)\.(?:yaml|lock)$/;

/** `path` is a folder or an archive, relative to the top of the repository. */
export async function readChartFiles(bundle: BundleFolder, path: string): Promise<ChartFiles> {
  const committed = await filesAt(bundle.folder, bundle.treeish, path);
  const files = await readFiles(
    bundle.folder,
    committed.filter((file) => WANTED.test(file.path)),
  );
  return new Map(files.flatMap((file) => textsIn(file.path, file.bytes, 0)));
}

export function textsIn(path: string, bytes: Buffer, depth: number): [string, string][] {
  requireFileSize(bytes.length, path);
  if (!path.endsWith(".tgz")) return [[path, bytes.toString()]];
  if (depth === MAX_NESTED_ARCHIVES) return [];
  return unpack(bytes).flatMap((entry) => {
    const inside = entry.name?.replace(/^[^/]*/, "") ?? "";
    return WANTED.test(inside) ? textsIn(`${path}${inside}`, entry.bytes, depth + 1) : [];
  });
}

/** Throws `too-large` if a file of a chart, or one in its archive, is above the limits. */
export function requireBoundedChartFile(path: string, bytes: Buffer, depth = 0): void {
  requireFileSize(bytes.length, path);
  // A template becomes YAML only when Helm has rendered it.
  if (PARSED_BY_HELM.test(path) && !path.includes("/templates/")) requireBoundedYaml(bytes, path);
  for (const entry of path.endsWith(".tgz") && depth < MAX_NESTED_ARCHIVES ? unpack(bytes) : []) {
    requireBoundedChartFile(`${path}/${entry.name}`, entry.bytes, depth + 1);
  }
}

/** Returns the same bytes if `change` changes no template in this file or archive. */
export function withChangedTemplates(path: string, bytes: Buffer, change: (text: string) => string, depth = 0): Buffer {
  if (!path.endsWith(".tgz")) {
    // Latin-1 keeps every byte as it is.
    const text = bytes.toString("latin1");
    const changed = path.includes("/templates/") ? change(text) : text;
    return changed === text ? bytes : Buffer.from(changed, "latin1");
  }
  const entries = depth === MAX_NESTED_ARCHIVES ? [] : unpack(bytes);
  const changed = entries.map((entry) => ({
    ...entry,
    bytes: entry.name === null ? entry.bytes : withChangedTemplates(entry.name, entry.bytes, change, depth + 1),
  }));
  return changed.every((entry, index) => entry.bytes === entries[index]?.bytes) ? bytes : pack(changed);
}

interface TarEntry {
  /** This is null unless the entry is a regular file. */
  name: string | null;
  header: Buffer;
  bytes: Buffer;
}

/**
 * Returns the entries of a gzipped tar archive. A damaged archive gives none, and Helm reports it.
 */
function unpack(archive: Buffer): TarEntry[] {
  let tar: Buffer;
  try {
    tar = gunzipSync(archive, { maxOutputLength: CHART_MAX_BYTES });
  } catch {
    return [];
  }
  const entries: TarEntry[] = [];
  let longName: string | undefined;
  for (let at = 0; at + TAR_BLOCK <= tar.length;) {
    const header = tar.subarray(at, at + TAR_BLOCK);
    const field = (start: number, length: number): string =>
      header.toString("utf8", start, start + length).split("\0")[0] ?? "";
    const [size, type] = [Number.parseInt(field(124, 12), 8), field(156, 1)];
    if (!(size >= 0)) break;
    const bytes = tar.subarray(at + TAR_BLOCK, at + TAR_BLOCK + size);
    // Helm takes a leading "." for the chart's folder, so the path is not normalized.
    const path = [field(345, 155), field(0, 100)].filter((part) => part !== "").join("/");
    const name = type === "0" ? (longName ?? path) : null;
    entries.push({ name, header, bytes });
    longName = type === "x" ? /^\d+ path=(.*)$/m.exec(bytes.toString())?.[1] : undefined;
    at += TAR_BLOCK * (1 + Math.ceil(size / TAR_BLOCK));
  }
  return entries;
}

/** Each header is updated with the size of its entry, and then with its checksum. */
function pack(entries: readonly TarEntry[]): Buffer {
  const blocks = entries.flatMap(({ header: original, bytes }) => {
    const header = Buffer.from(original).fill(" ", 148, 156);
    header.write(`${bytes.length.toString(8).padStart(11, "0")}\0`, 124);
    const checksum = header.reduce((sum, byte) => sum + byte, 0);
    header.write(`${checksum.toString(8).padStart(6, "0")}\0`, 148);
    return [header, bytes, Buffer.alloc((TAR_BLOCK - (bytes.length % TAR_BLOCK)) % TAR_BLOCK)];
  });
  return gzipSync(Buffer.concat([...blocks, Buffer.alloc(2 * TAR_BLOCK)]));
}

/**
 * Finds the file of a template that Helm names, such as `charts/cache/templates/a.yaml`. Helm uses
 * a dependency's alias or name in that path, but its folder or archive may have another name.
 */
export function sourceOf(files: ChartFiles, chart: string, template: string): string {
  const [, alias, rest] = /^charts\/([^/]+)\/(.+)$/.exec(template) ?? [];
  if (rest === undefined) return `${chart}/${template}`;
  const dependencies = ["Chart.yaml", "requirements.yaml"].flatMap((file) =>
    objectsAt(mappingIn(files.get(`${chart}/${file}`)), "dependencies"),
  );
  const name = dependencies.find((each) => each["alias"] === alias)?.["name"] ?? alias;
  const found = [...files.keys()].find(
    (path) =>
      path === `${chart}/charts/${posix.basename(posix.dirname(path))}/Chart.yaml` &&
      mappingIn(files.get(path))["name"] === name,
  );
  return found === undefined ? `${chart}/${template}` : sourceOf(files, posix.dirname(found), rest);
}

/** Errors are ignored, because Helm has already read these files and reported their errors. */
export function mappingIn(text = ""): JsonObject {
  const value: unknown = parseDocument(text).toJS();
  return isJsonObject(value) ? value : {};
}
