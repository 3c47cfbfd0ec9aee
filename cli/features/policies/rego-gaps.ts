/** This file finds the Rego rules that conftest passes although they cannot work. */
import { editDistance } from "../../../shared/closest-match.ts";
import { isJsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { misspeltKinds } from "./misspelt-kinds.ts";
import type { DataFile, Gap, Unused } from "./policy-tool.ts";
import { overlaps, type Reference, type RegoRule, readsOf, requiredBy, rulesUsedBy } from "./rego-source.ts";
import type { SiteObject } from "./site-objects.ts";
import type { Policies } from "./sort-policies.ts";

export const RULE_FIX = "write `deny contains message if { ... }`";

export function gapIn({ name, path, file, line }: RegoRule, problem: string, fix: string): Gap {
  const message = `the rule ${path.slice(1).join(".")} ${problem}`;
  return { where: `${file}:${line}`, message, fix, isWarning: name.startsWith("warn") };
}

export function gapsOfRule(
  rule: RegoRule,
  rules: readonly RegoRule[],
  { folder, data }: Policies,
  objects: readonly SiteObject[],
): Gap[] {
  const kinds = rule.body.flatMap(({ text }) => /^input\.kind\s*==?\s*"(\w+)"$/.exec(text)?.[1] ?? []);
  const gaps = misspeltKinds(kinds, objects).map(({ problem, fix }) => gapIn(rule, problem, fix));
  const reads = readsOf("input", rule, rules);
  const wrapped =
    requiredBy(rule)
      .flatMap(({ references }) => references)
      .find(isWrapper) ?? (reads.every(isWrapper) ? reads[0] : undefined);
  if (wrapped !== undefined || /\binput\b.*\.contents\b/s.test(rule.text)) {
    const expected = wrapped === undefined ? "the input of `conftest --combine`" : wrapped.path.slice(0, 2).join(".");
    gaps.push(gapIn(rule, `reads ${expected}, so it never applies`, "read the object itself, as in `input.kind`"));
  }
  for (const { path } of readsOf("data", rule, rules)) {
    const isDefined = path[1] === "conftest" || rules.some((other) => overlaps(other.path, path));
    if (isDefined || data.some((file) => provides(file, folder, path))) continue;
    const below = data.find(({ value }) => hasPath(value, path.slice(1)));
    const fix =
      below === undefined
        ? `correct the name, or put the value into a file without \`apiVersion\` in ${folder}/`
        : `move ${below.path} to ${folder}/, or read ${[...prefixOf(below, folder), ...path.slice(1)].join(".")}`;
    gaps.push(gapIn(rule, `reads ${path.join(".")}, which does not exist`, fix));
  }
  return gaps;
}

/** Gatekeeper and admission webhooks wrap the object in these fields. */
function isWrapper({ path }: Reference): boolean {
  return /^input\.(?:review|request)(?:\.|$)/.test(path.join("."));
}

/** Finds the rules and files that no rule of `active` uses. */
export function unusedRego(
  active: readonly RegoRule[],
  rules: readonly RegoRule[],
  { folder, rego, data }: Policies,
): { gaps: Gap[]; unused: Unused[] } {
  const used = new Set(active.flatMap((rule) => [rule, ...rulesUsedBy(rule, rules)]));
  const references = [...used].flatMap((rule) => rule.references).filter(({ path }) => path[0] === "data");
  const usedFiles = new Set([...used].map(({ file }) => file));
  const unread = [
    ...rego.filter(({ path }) => !usedFiles.has(path)),
    ...data.filter((file) => !references.some(({ path }) => provides(file, folder, path))),
  ];
  const fix = "name it deny, violation or warn, with an optional suffix such as `_replicas`";
  return {
    gaps: rules
      .filter((rule) => !used.has(rule) && looksLikeVerdict(rule) && readsOf("input", rule, rules).length > 0)
      .map((rule) => gapIn(rule, "has a name that conftest does not run", fix)),
    unused: unread.map(({ path }) => ({ where: path, reason: "not needed by a rule named deny, violation or warn" })),
  };
}

function looksLikeVerdict({ name, text }: RegoRule): boolean {
  const isSimilar = ["deny", "violation", "warn"].some(
    (word) => name.toLowerCase().startsWith(word) || editDistance(name.split("_")[0] ?? "", word) <= 1,
  );
  return isSimilar || /^\w+\s*(?:contains\s+|\[)(?:msg|message)\b/.test(text);
}

function provides(file: DataFile, folder: string, path: readonly string[]): boolean {
  const prefix = prefixOf(file, folder);
  return overlaps(prefix, path) && hasPath(file.value, path.slice(prefix.length));
}

/** Conftest puts the data of a subfolder below the name of that folder. */
function prefixOf({ path }: DataFile, folder: string): string[] {
  return ["data", ...path.slice(folder.length).split("/").slice(1, -1)];
}

function hasPath(value: unknown, [key, ...rest]: readonly string[]): boolean {
  return key === undefined || (isJsonObject(value) && Object.hasOwn(value, key) && hasPath(value[key], rest));
}
