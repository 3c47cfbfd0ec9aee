import * as z from "zod/mini";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { imageDigest, textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { LAYER_LIST, type RecordedSizes } from "../../../shared/images/image-sizes.ts";
import { isJsonObject, type Json, type KubeObject, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { imagesOf, pinnedDigest } from "../../../shared/render/images.ts";
import { readYamlWithLines } from "../../../shared/yaml/read-yaml.ts";
import { type BundleFolder, readCommittedText } from "../../git/repository.ts";
import type { ImageRule } from "../bundle-source.ts";
import { commitId } from "../content/git-source.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import { pinnableImages, repeatedImages } from "./custom-images.ts";
import { isSameRepository } from "./image-name.ts";

/** The version is restricted because it becomes part of a file name. */
export const lockedVersion = textPattern("must be a version as in 6.7.1", /^\w[\w.+-]*$/);
const lockedChart = z.strictObject({ version: lockedVersion, digest: imageDigest });

export type LockedChart = z.infer<typeof lockedChart>;

const lockedCommit = z.strictObject({
  repository: z.string(),
  /** This is what bundle.yaml asks for, such as `semver 1.x`. */
  ref: z.string(),
  path: z.string(),
  tag: z.optional(z.string()),
  commit: commitId,
  /** The digest covers the paths and the content of the copied files. */
  digest: imageDigest,
});

export type LockedCommit = z.infer<typeof lockedCommit>;

const lockFile = z.strictObject({
  kind: z.literal("BundleLock/v1"),
  images: z.record(z.string(), imageDigest),
  sizes: z.optional(z.record(z.string(), textPattern("must list layers, as `skerry bundle lock` does", LAYER_LIST))),
  charts: z.optional(z.record(z.string(), lockedChart)),
  git: z.optional(z.record(z.string(), lockedCommit)),
});

/** `bundles/<name>/lock.yaml` holds the digests of tags and charts, image sizes and Git commits. */
export interface ImageLock {
  /** The path is relative to the top of the repository. */
  file: string;
  /** Maps each image, as the manifests write it, to its digest. */
  images: Readonly<Record<string, string>>;
  sizes: RecordedSizes;
  /** The keys consist of the repository, name and version as written in bundle.yaml. */
  charts: Readonly<Record<string, LockedChart>>;
  /** The keys are the names of the copies from other Git repositories. */
  git?: Readonly<Record<string, LockedCommit>> | undefined;
  /** Returns the location of an image as `file:line`. */
  where(image: string): string;
}

export async function readLock(bundle: BundleFolder): Promise<ImageLock> {
  const file = `${bundle.path}/lock.yaml`;
  const text = await readCommittedText(bundle, file);
  if (text === null) return { file, images: {}, sizes: {}, charts: {}, where: () => file };
  const { value, where } = readYamlWithLines(text, file, lockFile);
  return {
    file,
    images: value.images,
    sizes: value.sizes ?? {},
    charts: value.charts ?? {},
    git: value.git,
    where: (image) => where(jsonPointer(["images", image])).split(" ")[0] ?? file,
  };
}

/** The entries are sorted, so that the same images give the same bytes. */
export function formatLock({ images, sizes, charts, git = {} }: Omit<ImageLock, "file" | "where">): string {
  const lines = Object.keys(images)
    .toSorted()
    .map((image) => `  ${JSON.stringify(image)}: ${images[image]}\n`);
  const head = "# Written by `skerry bundle lock`: the digests that a build puts in place of tags. Commit it.\n";
  const sizeLines = Object.entries(sizes)
    .map(([key, layers]) => `  ${JSON.stringify(key)}: "${layers}"\n`)
    .toSorted();
  const chartLines = Object.entries(charts)
    .map(
      ([chart, { version, digest }]) => `  ${JSON.stringify(chart)}: { version: "${version}", digest: "${digest}" }\n`,
    )
    .toSorted();
  const gitLines = Object.entries(git)
    .map(([name, locked]) => {
      const fields = Object.entries(locked).filter(([, value]) => value !== undefined);
      return `  ${name}:\n${fields.map(([key, value]) => `    ${key}: ${JSON.stringify(value)}\n`).join("")}`;
    })
    .toSorted();
  const section = (key: string, entries: string[]): string =>
    entries.length === 0 ? "" : `${key}:\n${entries.join("")}`;
  const tail = section("sizes", sizeLines) + section("charts", chartLines) + section("git", gitLines);
  return `${head}kind: BundleLock/v1\nimages:${lines.length === 0 ? " {}\n" : `\n${lines.join("")}`}${tail}`;
}

export interface UnpinnedImage {
  image: string;
  where: string;
}

/** Returns every image without a digest, in the order of the files. */
export function unpinnedImages(files: readonly ObjectFile[], imagesIn = allImages): UnpinnedImage[] {
  return files.flatMap((file) =>
    imagesIn(file.object).flatMap(({ path, image }) =>
      pinnedDigest(image) === null ? [{ image, where: locationIn(file, path) }] : [],
    ),
  );
}

/** Replaces a missing digest, so that the later checks can run. */
export const PLACEHOLDER_DIGEST = `sha256:${"0".repeat(64)}`;

/**
 * This error has its own class, so that a release that could not write the lock can report its own
 * reason instead.
 */
export class MissingDigest extends AppError {
  readonly image: string;

  constructor({ image, where }: UnpinnedImage, lockFile: string) {
    const fix = "run `skerry bundle lock`, or write repository:tag@sha256:...";
    super("image", `image ${image} has no digest, and ${lockFile} does not have it`, { where, fix });
    this.image = image;
  }
}

/** Adds the digests of the lock. Reports images without a digest. */
export function pinImages(files: readonly ObjectFile[], lock: ImageLock): { files: ObjectFile[]; faults: AppError[] } {
  const unpinned = unpinnedImages(files);
  const missing = unpinnedImages(files, requiredImages).filter(({ image }) => lock.images[image] === undefined);
  const faults = missing.map((image) => new MissingDigest(image, lock.file));
  const pinned = [...unpinned.filter(({ image }) => lock.images[image] !== undefined), ...missing].map(
    ({ image }): [string, string] => [image, `${image}@${lock.images[image] ?? PLACEHOLDER_DIGEST}`],
  );
  return { files: replaceImages(files, new Map(pinned)), faults };
}

/** Returns each image in these files once, as it is written. */
export function imagesInFiles(files: readonly ObjectFile[]): string[] {
  return [...new Set(files.flatMap(({ object }) => allImages(object).map(({ image }) => image)))];
}

/** Gives each image the `tag` of its rule, as `images` in a kustomization does. */
export function setImageTags(files: readonly ObjectFile[], rules: readonly ImageRule[]): ObjectFile[] {
  const changes = imagesInFiles(files).flatMap((image): [string, string][] => {
    const rule = rules.find(({ name }) => isSameRepository(name, image));
    return rule?.tag === undefined ? [] : [[image, `${rule.name}:${rule.tag}`]];
  });
  return replaceImages(files, new Map(changes));
}

/** Replaces images in their own fields, and in the arguments and variables that repeat them. */
function replaceImages(files: readonly ObjectFile[], replacements: ReadonlyMap<string, string>): ObjectFile[] {
  if (replacements.size === 0) return [...files];
  const images = new Set(replacements.keys());
  return files.map((file) => {
    const own = allImages(file.object).flatMap((found) => (images.has(found.image) ? [{ ...found, prefix: "" }] : []));
    const places = [...own, ...repeatedImages(file.object, images)];
    if (places.length === 0) return file;
    const object = structuredClone(file.object);
    for (const { path, image, prefix } of places)
      setAt(object, path.split("/").slice(1), `${prefix}${replacements.get(image)}`);
    return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
  });
}

function allImages(object: KubeObject): { path: string; image: string }[] {
  return [...requiredImages(object), ...pinnableImages(object)];
}

/**
 * Returns the images of an object or a patch that sites refuse without a digest. In a JSON patch,
 * they are in the values of its operations.
 */
function requiredImages(object: KubeObject): { path: string; image: string }[] {
  const patchImages = objectsAt(object, "patch").flatMap(({ path, value = null }, index) => {
    const at = `/patch/${index}/value`;
    if (typeof path !== "string" || !/ontainers(?:\/|$)/.test(path)) return [];
    return path.endsWith("/image") && typeof value === "string"
      ? [{ path: at, image: value }]
      : containerImages(value, at);
  });
  return [...imagesOf(object), ...patchImages];
}

/**
 * Returns the images in the value of an operation, which is one container or a list of containers.
 */
function containerImages(value: Json, at: string): { path: string; image: string }[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => containerImages(item, `${at}/${index}`));
  const image = isJsonObject(value) ? value["image"] : undefined;
  return typeof image === "string" ? [{ path: `${at}/image`, image }] : [];
}

function setAt(into: Json, [key = "", ...rest]: string[], value: string): void {
  if (typeof into !== "object" || into === null) return;
  const target = into as { [key: string]: Json };
  if (rest.length === 0) target[key] = value;
  else setAt(target[key] ?? null, rest, value);
}
