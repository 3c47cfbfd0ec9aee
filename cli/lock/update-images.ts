import { posix } from "node:path";
import { closestMatch } from "../../shared/closest-match.ts";
import { AppError } from "../../shared/errors.ts";
import { type ParsedBundle, readBundle } from "../build/build-bundle.ts";
import { type BundleSource, readBundleSource } from "../build/bundle-source.ts";
import { isSameRepository, splitImage } from "../build/images/image-name.ts";
import { formatLock, imagesInFiles, readLock, unpinnedImages } from "../build/images/lock-file.ts";
import { RegistryClient } from "../build/images/registry-client.ts";
import { type Draft, withFile } from "../checkout/draft.ts";
import { editYaml } from "../checkout/edit-yaml.ts";
import type { CliContext } from "../context.ts";
import { withDetails } from "../error-details.ts";
import { filesAt, readCommittedText, readTexts } from "../git/repository.ts";
import { lineOf, listTags, movesByPolicy, movesToImage, type TagMoves, withoutName } from "./move-tags.ts";
import { resolveAll } from "./update-lock.ts";
import { updatedSizes } from "./update-sizes.ts";

type Env = CliContext["env"];
type Moves = TagMoves["moves"];

/** Matches the value of a field `image` in YAML or JSON. */
const IMAGE_VALUE = /(?<=(?:^|[\s{,"'])image["']?:\s*["']?)[^\s"',{}]+/gm;

/**
 * Sets the images of `--image` and of the tag policies, and adds missing digests and sizes to the
 * lock. Other digests are kept, so that a moved tag does not change a release.
 */
export async function updateImages(
  start: Draft,
  named: readonly string[],
  context: Pick<CliContext, "env" | "printNotes">,
  digests: ReadonlyMap<string, string> = new Map(),
): Promise<Draft> {
  const { env, printNotes } = context;
  let draft = start;
  let bundle = await readBundle(draft);
  const changes = [
    ...named.map((image) => ({ name: image, ...movesToImage(requireUses(bundle, image, draft.path), image) })),
    ...(await movesOfPolicies(bundle, named, env)),
  ];
  for (const { name, moves, warnings } of changes) {
    printNotes("warning", warnings);
    for (const replace of [replaceInManifests, replaceInBundleYaml]) {
      if (usesOf(bundle, name).every((used) => nextTag(used, moves) === withoutName(used))) break;
      draft = await replace(draft, bundle, name, moves);
      bundle = await readBundle(draft);
    }
  }
  return withLock(draft, bundle, named, context, digests);
}

/** A `tag` that an earlier `--image` wrote would silently hide the image of a new commit. */
export function fixedTagWarnings({ images, where }: BundleSource, named: readonly string[]): string[] {
  return images.flatMap(({ name, tag, semver, pattern }, index) =>
    tag === undefined || (semver ?? pattern) !== undefined || named.some((image) => isSameRepository(image, name))
      ? []
      : [`${where(`/images/${index}`)}: ${name} stays at ${tag}; remove this entry to use the tag in the new commit`],
  );
}

function usesOf({ files }: ParsedBundle, image: string): string[] {
  return imagesInFiles(files).filter((used) => isSameRepository(used, image));
}

function requireUses(bundle: ParsedBundle, image: string, where: string): string[] {
  const uses = usesOf(bundle, image);
  if (uses.length === 0) throw unusedImage(bundle, image, where);
  return uses;
}

function nextTag(used: string, moves: Moves): string {
  return moves.get(used) ?? withoutName(used);
}

function unusedImage({ files }: ParsedBundle, image: string, where: string): AppError {
  const { name } = splitImage(image);
  const names = [...new Set(imagesInFiles(files).map((used) => splitImage(used).name))];
  const similar = closestMatch(name, names);
  return new AppError("image", `no object of the bundle uses the image ${name}`, {
    where,
    fix: similar == null ? `its images are: ${names.join(", ") || "none"}` : `did you mean ${similar}?`,
  });
}

async function movesOfPolicies(
  bundle: ParsedBundle,
  named: readonly string[],
  env: Env,
): Promise<(TagMoves & { name: string })[]> {
  const registries = new RegistryClient(env);
  const { images } = bundle.source;
  const policies = images.filter(({ semver, pattern }) => semver !== undefined || pattern !== undefined);
  const found: (TagMoves & { name: string })[] = [];
  try {
    for (const rule of policies.filter(({ name }) => !named.some((image) => isSameRepository(image, name)))) {
      const { name } = rule;
      const where = bundle.source.where(`/images/${images.indexOf(rule)}`);
      const uses = requireUses(bundle, name, where);
      const others = policies.filter((other) => other !== rule && isSameRepository(other.name, name));
      try {
        const { moves, warnings } = movesByPolicy(uses, await registries.listTags(name), rule, others);
        found.push({ name, moves, warnings: warnings.map((warning) => `${where}: ${warning}`) });
      } catch (error) {
        throw withDetails(error, { where });
      }
    }
  } finally {
    registries.close();
  }
  return found;
}

/**
 * Charts and kustomizations are not edited, because they are often copies of other people's files.
 * Manifests from another repository always are.
 */
async function replaceInManifests(start: Draft, bundle: ParsedBundle, image: string, moves: Moves): Promise<Draft> {
  const { source } = bundle;
  const hasTag = source.images.some(({ name, tag }) => tag !== undefined && isSameRepository(name, image));
  const own = source.content.by === "helm" ? source.content.others : source.content;
  if (own?.by !== "manifests" || own.git !== undefined || hasTag) return start;
  const folder = source.content.by === "helm" ? posix.join(start.path, own.folder) : start.path;
  const files = await filesAt(start.folder, start.treeish, posix.join(folder, "/"));
  const manifests = files.filter(({ path }) => /\.(?:ya?ml|json)$/.test(path));
  const uses = usesOf(bundle, image);
  // The image may also appear outside a container, as in a ConfigMap. There it follows its release
  // line.
  const byLine = new Map([...moves].map(([used, tag]) => [lineOf(splitImage(used).tag), tag]));
  let draft = start;
  for (const { path, text } of await readTexts(start.folder, manifests)) {
    const changed = text.replaceAll(IMAGE_VALUE, (used) => {
      const { name, tag } = splitImage(used);
      const next = uses.includes(used) ? moves.get(used) : byLine.get(lineOf(tag));
      return next !== undefined && isSameRepository(used, image) ? `${name}:${next}` : used;
    });
    if (changed !== text) draft = await withFile(draft, path, changed);
  }
  return draft;
}

async function replaceInBundleYaml(draft: Draft, bundle: ParsedBundle, image: string, moves: Moves): Promise<Draft> {
  const file = `${draft.path}/bundle.yaml`;
  const written = (await readCommittedText(draft, file)) ?? "";
  const index = readBundleSource(written, file).images.findIndex(({ name }) => isSameRepository(name, image));
  const uses = usesOf(bundle, image);
  const [tag, ...otherTags] = new Set(uses.map((used) => nextTag(used, moves)));
  const rule = { name: splitImage(uses[0] ?? image).name, tag };
  if (otherTags.length > 0) {
    const message = `the bundle uses ${rule.name} as ${listTags(uses)}, and \`tag\` in bundle.yaml would replace all of them`;
    throw new AppError("image", message, {
      where: file,
      fix: `write ${[...new Set(moves.values())].join(" and ")} into the values or manifests yourself`,
    });
  }
  const text = editYaml(written, (document) => {
    if (!document.has("images")) document.set("images", document.createNode([]));
    if (index === -1) document.addIn(["images"], document.createNode(rule, { flow: true }));
    else document.setIn(["images", index, "tag"], document.createNode(rule.tag));
  });
  return withFile(draft, file, text);
}

async function withLock(
  draft: Draft,
  { files, folder }: ParsedBundle,
  named: readonly string[],
  context: Pick<CliContext, "env" | "printNotes">,
  digests: ReadonlyMap<string, string>,
): Promise<Draft> {
  // The lock in `folder` also has the entries of a hotfix's base.
  const lock = await readLock(folder);
  const unpinned = unpinnedImages(files);
  const isAsked = (image: string) =>
    named.some((other) => isSameRepository(other, image) && splitImage(other).tag === splitImage(image).tag);
  const missing = unpinned.filter(({ image }) => lock.images[image] === undefined || isAsked(image));
  const kept = [...digests, ...Object.entries(lock.images)].filter(([image]) =>
    unpinned.some((used) => used.image === image),
  );
  const unknown = missing.filter(({ image }) => !digests.has(image));
  const resolved = await resolveAll(new Map(unknown.map(({ image, where }) => [image, where])), context.env);
  const images = missing.length === 0 ? lock.images : { ...Object.fromEntries(kept), ...resolved };
  const sizes = await updatedSizes(files, { ...lock, images }, context);
  if (missing.length === 0 && Object.keys(sizes).every((key) => key in lock.sizes)) return draft;
  return withFile(draft, lock.file, formatLock({ ...(await readLock(draft)), images, sizes }));
}
