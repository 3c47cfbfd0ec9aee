/**
 * This file decides which uses of an image get a new tag. A bundle can run several release lines of
 * one image, such as db:15.4.0 next to db:17.1.0, or a variant such as cache:6.2.6-alpine.
 */
import { AppError } from "../../shared/errors.ts";
import type { ImageRule } from "../build/bundle-source.ts";
import { splitImage } from "../build/images/image-name.ts";
import { chooseTag } from "./choose-tag.ts";

export interface TagMoves {
  /** Maps each image, as the bundle writes it, to its new `tag` or `tag@sha256:...`. */
  moves: ReadonlyMap<string, string>;
  warnings: string[];
}

/** A number with more than three digits is a date or a build number, not a major version. */
const MAJOR = /^v?(\d{1,3})(?:[.-]|$)/;
/** Captures the suffix after a version and its pre-release. */
const VARIANT =
  /^v?\d+(?:\.\d+)*(?:-(?:alpha|beta|rc|pre|preview|dev|snapshot|next|canary|nightly)?[.\d]*(?=-|$))?(-.+)?$/i;

const tagOf = (image: string): string => splitImage(image).tag;
const majorOf = (tag: string): string => MAJOR.exec(tag)?.[1] ?? "";
const variantOf = (tag: string): string => VARIANT.exec(tag)?.[1] ?? "";
const countOf = (uses: readonly string[], part: (tag: string) => string): number =>
  new Set(uses.map((use) => part(tagOf(use)))).size;

/** A release line is the major version together with the variant. */
export function lineOf(tag: string): string {
  return majorOf(tag) + variantOf(tag);
}

/** Returns the rest of the image, such as `1.4.2` or `1.4.2@sha256:...`. */
export function withoutName(image: string): string {
  return image.slice(splitImage(image).name.length + 1);
}

/** Handles `--image`. If the bundle uses several release lines, only the new tag's line changes. */
export function movesToImage(uses: readonly string[], image: string): TagMoves {
  const { name, tag } = splitImage(image);
  const chosen = countOf(uses, lineOf) === 1 ? uses : uses.filter((use) => lineOf(tagOf(use)) === lineOf(tag));
  if (chosen.length === 0) {
    throw new AppError("image", `the bundle uses ${name} as ${listTags(uses)}; it is unclear which ${tag} replaces`, {
      fix: "write the new tag into the files of the bundle yourself",
    });
  }
  return { moves: new Map(chosen.map((use) => [use, withoutName(image)])), warnings: [] };
}

/** `tags` are the registry's tags, and `others` are the other policies for the same image. */
export function movesByPolicy(
  uses: readonly string[],
  tags: readonly string[],
  rule: ImageRule,
  others: readonly ImageRule[] = [],
): TagMoves {
  const moves = new Map<string, string>();
  const warnings = new Set<string>();
  const plain = chooseTag(tags, rule);
  for (const use of usesOfPolicy(uses, plain, rule, others)) {
    const from = tagOf(use);
    const variant = keptVariant(from, rule);
    const ofVariant = tags.flatMap((tag) => (tag.endsWith(variant) ? [withoutSuffix(tag, variant)] : []));
    const version = variant === "" ? plain : chooseTag(ofVariant, rule);
    if (version === null) {
      const suffix = variant === "" ? "" : ` and ends in ${variant}, as ${from} does`;
      throw new AppError("not-found", `none of the ${tags.length} tags of ${rule.name} matches the policy${suffix}`, {
        fix: "correct `semver` or `pattern`",
      });
    }
    const to = version + variant;
    if (plain !== null && plain !== version && chooseTag([version, plain], rule) === plain) {
      warnings.add(`${rule.name} has ${plain}, but no ${plain}${variant}, so the policy takes ${to}`);
    }
    if (to === from) continue;
    moves.set(use, to);
    if (majorOf(from) !== "" && majorOf(from) !== majorOf(to) && from.includes(".")) {
      warnings.add(`${rule.name} moves from ${from} to ${to}, which is another major version`);
    }
  }
  return { moves, warnings: [...warnings] };
}

/**
 * Returns the uses that the policy allows. If there are none, a person has changed the policy in
 * order to move the image. Throws `image` if that would merge several major versions into one.
 */
function usesOfPolicy(
  uses: readonly string[],
  newest: string | null,
  rule: ImageRule,
  others: readonly ImageRule[],
): readonly string[] {
  const allowed = uses.filter((use) => allows(rule, tagOf(use)));
  const free = uses.filter((use) => !others.some((other) => allows(other, tagOf(use))));
  const ofNewest = free.filter((use) => majorOf(tagOf(use)) === majorOf(newest ?? ""));
  const chosen = allowed.length > 0 ? allowed : countOf(free, majorOf) === 1 ? free : ofNewest;
  if (countOf(chosen, majorOf) === 1) return chosen;
  const message = `the bundle uses ${rule.name} as ${listTags(uses)}; it is unclear which the policy is for`;
  throw new AppError("image", message, {
    fix: "let the policy allow one major version that is in use; the list can have a policy for each",
  });
}

function allows(rule: ImageRule, tag: string): boolean {
  return chooseTag([withoutSuffix(tag, keptVariant(tag, rule))], rule) !== null;
}

/** A pattern chooses the variant itself, and a range may allow the suffix as a pre-release. */
function keptVariant(tag: string, rule: ImageRule): string {
  return rule.pattern !== undefined || chooseTag([tag], rule) !== null ? "" : variantOf(tag);
}

function withoutSuffix(tag: string, suffix: string): string {
  return tag.slice(0, tag.length - suffix.length);
}

export function listTags(uses: readonly string[]): string {
  return [...new Set(uses.map((use) => tagOf(use) || withoutName(use) || "latest"))].toSorted().join(" and ");
}
