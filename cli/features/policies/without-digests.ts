/**
 * The build adds a digest to each image, so a rule against `*:latest` sees `till:latest@sha256:...`
 * and passes it. This file prepares a second run of the policies, on images without their digests.
 */
import { objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import type { KyvernoDocument } from "./kyverno-policies.ts";
import type { PolicyFile, Violation } from "./policy-tool.ts";
import { RUN_BY_CONFTEST, readRules, rulesUsedBy } from "./rego-source.ts";
import type { SiteObject } from "./site-objects.ts";
import type { Policies } from "./sort-policies.ts";

const DIGEST = /@sha256:[0-9a-f]{64}/g;
/** A bare `@` does not count, because e-mail addresses and JMESPath also have it. */
const MENTIONS_DIGEST = /digest|sha256|["'*]@\\?["'*]/i;
const MENTIONS_IMAGE = /image|latest/i;

/** Returns null if a second run could find nothing new. */
export function withoutDigests(
  policies: Policies,
  objects: readonly SiteObject[],
): { policies: Policies; objects: SiteObject[] } | null {
  const rego = regoForTags(policies.rego);
  const kyverno = policies.kyverno.flatMap(kyvernoForTags);
  const texts = objects.map(({ object }) => JSON.stringify(object));
  if (!MENTIONS_IMAGE.test(JSON.stringify([rego, kyverno])) || texts.every((text) => !text.match(DIGEST))) return null;
  return {
    policies: { ...policies, rego, kyverno },
    objects: objects.map((each) => ({ ...each, object: JSON.parse(textWithoutDigests(each.object)) })),
  };
}

/** Returns the violations that only the second run has found, as warnings. */
export function hiddenByDigests(first: readonly Violation[], second: readonly Violation[]): Violation[] {
  const keyOf = ({ of, rule, message }: Violation): string => textWithoutDigests([of.object, rule, message]);
  const known = new Set(first.map(keyOf));
  return second
    .filter((each) => each.isError !== true && !known.has(keyOf(each)))
    .map((each) => ({ ...each, isWarning: true, isHiddenByDigest: true }));
}

function textWithoutDigests(value: unknown): string {
  return JSON.stringify(value).replaceAll(DIGEST, "");
}

/**
 * Renames the rules that mention a digest, so that conftest does not run them. Their messages could
 * not be left out afterwards, because several rules can have the same name.
 */
function regoForTags(files: readonly PolicyFile[]): PolicyFile[] {
  const rules = readRules(files);
  const aboutDigests = rules.filter(
    (rule) =>
      RUN_BY_CONFTEST.test(rule.name) &&
      [rule, ...rulesUsedBy(rule, rules)].some(({ text }) => MENTIONS_DIGEST.test(text)),
  );
  return files.map(({ path, text }) => {
    const lines = text.split("\n").map((line, index) => {
      const rule = aboutDigests.find((each) => each.file === path && each.line === index + 1);
      return rule === undefined ? line : line.replace(rule.name, `skerry_skips_${rule.name}`);
    });
    return { path, text: lines.join("\n") };
  });
}

/** Leaves out the rules and validations that mention a digest. */
function kyvernoForTags(document: KyvernoDocument): KyvernoDocument[] {
  const spec = objectAt(document.object, "spec");
  const key = ["rules", "validations"].find((each) => each in spec);
  if (key === undefined) return [document];
  const variables = objectsAt(spec, "variables");
  const kept = objectsAt(spec, key).filter((rule) => {
    const text = JSON.stringify(rule);
    const used = variables.filter(({ name }) => text.includes(`variables.${name}`));
    return !MENTIONS_DIGEST.test(text + JSON.stringify(used));
  });
  return kept.length === 0 ? [] : [{ ...document, object: { ...document.object, spec: { ...spec, [key]: kept } } }];
}
