/**
 * Conftest counts a rule as passed for every object, even if the rule is for another kind. So this
 * file writes a probe for each rule, which has only the conditions that select the rule's objects.
 */
import type { PolicyFile } from "./policy-tool.ts";
import { ALIAS, type Expression, isGlobal, type RegoRule, readsOf, requiredBy, rulesUsedBy } from "./rego-source.ts";

export const PROBE_PACKAGE = "skerry_probe";

const SELECTING_FIELD = /^input\.(?:kind|apiVersion|metadata\.namespace)$/;
/** Matches `input[i].Cmd`, as in a rule for a list of documents. */
const ITEM_OF_INPUT = /(?<![\w.])input\[\w+\]\.\w+/g;
/** Matches `data.limits[input.metadata.namespace].replicas`. */
const DATA_FOR_OBJECT = /(?<![\w.])data[\w.]+\[input[\w.]+\][\w.]*/g;

/**
 * Returns the files with probes for the `active` rules. For each object, the package of the probes
 * warns with `judged N` if rule N applies, and with `ignored N` if conftest ignores its result.
 * Comprehensions are used because they have the same syntax in all versions of Rego.
 */
export function withProbes(
  folder: string,
  files: readonly PolicyFile[],
  active: readonly RegoRule[],
  rules: readonly RegoRule[],
): PolicyFile[] {
  const probes = active.map((rule, index) => {
    const [name, value] = [`${PROBE_PACKAGE}_${index}`, referenceTo(rule.path)];
    // The detour through JSON hides the type, so that the compiler accepts the probe for any rule.
    const result = `result := json.unmarshal(json.marshal(${value}))`;
    return {
      file: rule.file,
      definition: `${name} := ["judged ${index}" | ${conditionsOf(rule, rules).join("\n")}]`,
      lists: [
        referenceTo([...rule.path.slice(0, -1), name]),
        `["ignored ${index}" | ${result}; result; result != {}; not is_array(result)]`,
        `["ignored ${index}" | ${result}; item := result[_]; not is_string(item); not is_object(item)]`,
      ],
    };
  });
  const lists = probes.flatMap((probe) => probe.lists).join(",\n");
  return [
    ...files.map(({ path, text }) => ({
      path,
      text: [text, ...probes.flatMap(({ file, definition }) => (file === path ? definition : []))].join("\n\n"),
    })),
    {
      path: `${folder}/${PROBE_PACKAGE}.rego`,
      text: `package ${PROBE_PACKAGE}\nlists := [${lists}]\nwarn := {message | message := lists[_][_]}\n`,
    },
  ];
}

/** Says what the probe of a rule does not follow, although an undefined value there is a pass. */
export function doubtAbout(rule: RegoRule, rules: readonly RegoRule[]): string | undefined {
  if (rule.body.length === 0) return "it has not exactly one body";
  const helpers = requiredBy(rule)
    .filter((each) => !onlySelects(each, rules))
    .flatMap(({ text, references }) => references.map((reference) => ({ text, references: [reference] })))
    .filter((use) => use.references[0]?.next === "(" || readsOf("input", use, rules).length > 0)
    .flatMap((use) => rulesUsedBy(use, rules)[0]?.name ?? []);
  return helpers.length === 0 ? undefined : `it depends on ${[...new Set(helpers)].join(" and ")}`;
}

/** An object must have the kind that the rule asks for, and the fields that the rule reads. */
function conditionsOf(rule: RegoRule, rules: readonly RegoRule[]): string[] {
  const fields = requiredBy(rule)
    .flatMap(({ references }) => references)
    .filter(({ path }) => path[0] === "input")
    // An object without `hostNetwork` has passed the test `input.spec.hostNetwork == true`.
    .map(({ path, next }) => (path.length > 1 && (next === "=" || next === "") ? path.slice(0, -1) : path));
  const indexed = requiredBy(rule).flatMap(({ text }) => [
    ...(text.match(ITEM_OF_INPUT) ?? []).map((item) => item.replace(/\[\w+\]/, "[_]")),
    // A lookup that is the whole expression only asks whether the key exists.
    ...(text.match(DATA_FOR_OBJECT) ?? []).filter((lookup) => lookup !== text),
  ]);
  return [
    "true",
    ...rule.body.filter((each) => isAlias(each) || onlySelects(each, rules)).map(({ text }) => text),
    ...[...fields.map(referenceTo), ...indexed].map((reference) => `_ = ${reference}`),
  ];
}

/** Later conditions may use a variable such as `kind := input.kind`. */
function isAlias({ text, references }: Expression): boolean {
  return ALIAS.test(text) && isGlobal(references[1]?.path ?? []);
}

/** The expression must not need other local variables, because the probe lacks them. */
function onlySelects(expression: Expression, rules: readonly RegoRule[]): boolean {
  const reads = readsOf("input", expression, rules);
  return (
    reads.length > 0 &&
    reads.every(({ path }) => SELECTING_FIELD.test(path.join("."))) &&
    expression.references.every(
      ({ path, next }) => isGlobal(path) || next === "(" || /^(?:not|in|true|false|_)$/.test(path.join(".")),
    )
  );
}

function referenceTo([root, ...keys]: readonly string[]): string {
  return `${root}${keys.map((key) => `[${JSON.stringify(key)}]`).join("")}`;
}
