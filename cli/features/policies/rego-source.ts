/**
 * This file finds the rules in Rego files, and what they read. Conftest reports neither. The result
 * only serves to count objects and to find gaps: conftest alone decides what a violation is.
 */
import type { PolicyFile } from "./policy-tool.ts";

/** Conftest runs only the rules with these names. */
export const RUN_BY_CONFTEST: RegExp = /^(?:deny|violation|warn)(?:_[a-zA-Z0-9]+)*$/;
/** Matches an expression that gives another name to a reference. */
export const ALIAS: RegExp = /^(\w+)\s*:=\s*[\w.]+$/;

const TOKEN = /#.*|"(?:\\.|[^"\\\n])*"|`[^`]*`|\w+|:=|[=!<>]=|[^\S\n]+|[\s\S]/g;
const CONTINUES = /^(?:[=:!<>]?=|[-+*/|&,<>]|if|contains|in|not)$/;
const STRING_OR_REFERENCE =
  /"(?:\\.|[^"\\\n])*"|`[^`]*`|(?<![\w.])([A-Za-z_]\w*)((?:\.\w+|\["[^"\\\n]*"\])*)(?=([[(]|\s*==?|\s*$)?)/g;

export interface Reference {
  /** This is the constant part, with imports and the rules of the own package written in full. */
  path: string[];
  /** An index, a call, a test for equality or the end of the text may follow the reference. */
  next: "[" | "(" | "=" | "" | undefined;
}

export interface Expression {
  text: string;
  references: Reference[];
}

/** Holds one definition. Several definitions can have the same name. */
export interface RegoRule extends Expression {
  name: string;
  /** The path begins with `data`, and ends with the name. */
  path: string[];
  file: string;
  line: number;
  body: Expression[];
}

export function readRules(files: readonly PolicyFile[]): RegoRule[] {
  const modules = files.map(({ path: file, text }) => {
    const statements = splitStatements(text);
    const after = (keyword: string): string[] =>
      statements.flatMap((each) => new RegExp(`^${keyword}\\s+(.*)`).exec(each.text)?.[1] ?? []);
    const scope = ["data", ...(referencesIn(after("package")[0] ?? "")[0]?.path ?? [])];
    const imports = after("import")
      .map((each) => referencesIn(each).map(({ path }) => path))
      .flatMap(([path = [], , alias = path]) => (isGlobal(path) ? [[alias.at(-1) ?? "", path] as const] : []));
    const rules = statements.flatMap((statement) => {
      const name = /^(?!(?:package|import)\s)(?:default\s+)?(\w+)/.exec(statement.text)?.[1];
      return name === undefined ? [] : [{ ...statement, name, file, path: [...scope, name] }];
    });
    return { scope: scope.join("."), imports, rules };
  });
  const packages = Map.groupBy(modules, ({ scope }) => scope);
  return modules.flatMap(({ scope, imports, rules }) => {
    const siblings = (packages.get(scope) ?? []).flatMap((each) => each.rules);
    return rules.map((rule) => {
      const names = new Map([...siblings.map(({ name, path }) => [name, path] as const), ...imports]);
      const rest = rule.text.replace(/^(?:default\s+)?\w+/, "");
      // Arguments and local variables hide the rules and imports that have the same name.
      const locals = rest.match(/^\(.*?\)|\b\w+(?=\s*:=)|(?<=\b(?:some|every)\s+)\w+(?:\s*,\s*\w+)*/g) ?? [];
      for (const name of locals.join().match(/\w+/g) ?? []) names.set(name, ["local", name]);
      const body = bodyOf(rest).map((text) => {
        const references = referencesIn(text, names);
        const alias = ALIAS.exec(text)?.[1];
        if (alias !== undefined && references[1] !== undefined) names.set(alias, references[1].path);
        return { text, references };
      });
      return { ...rule, body, references: referencesIn(rest, names) };
    });
  });
}

function splitStatements(source: string): { text: string; line: number }[] {
  const statements: { text: string; line: number }[] = [];
  let [depth, line, previous, hasEnded] = [0, 1, "", true];
  for (const token of tokensOf(source)) {
    if (depth === 0 && (token === ";" || (token === "\n" && !CONTINUES.test(previous)))) hasEnded = true;
    else if (token.trim() !== "") {
      if (hasEnded && !/^(?:else|with|if)$/.test(token)) statements.push({ text: "", line });
      [previous, hasEnded] = [token, false];
    }
    const current = statements.at(-1);
    if (current !== undefined && (token !== ";" || depth > 0)) current.text += token;
    depth += depthChange(token);
    line += token.split("\n").length - 1;
  }
  return statements.map((each) => ({ ...each, text: each.text.trim() }));
}

/** Returns the expressions that must all be true, or none if the rule has several bodies. */
function bodyOf(rule: string): string[] {
  const tokens = tokensOf(rule);
  const starts: number[] = [];
  let [depth, previous] = [0, ""];
  for (const [index, token] of tokens.entries()) {
    if (depth === 0 && (token === "if" || (token === "{" && !CONTINUES.test(previous)))) starts.push(index);
    depth += depthChange(token);
    previous = token.trim() || previous;
  }
  if (starts.length !== 1 || tokens.includes("else")) return [];
  const body = tokens
    .slice(starts[0])
    .join("")
    .replace(/^if\s*/, "");
  return splitStatements(body.replace(/^\{(.*)\}$/s, "$1")).map(({ text }) => text);
}

function tokensOf(text: string): string[] {
  return (text.match(TOKEN) ?? []).filter((token) => !token.startsWith("#"));
}

function depthChange(token: string): number {
  return Number(/^[([{]$/.test(token)) - Number(/^[)\]}]$/.test(token));
}

function referencesIn(text: string, names: ReadonlyMap<string, readonly string[]> = new Map()): Reference[] {
  return [...text.matchAll(STRING_OR_REFERENCE)].flatMap(([, name, rest = "", next]) => {
    if (name === undefined) return [];
    const keys = [...rest.matchAll(/\.(\w+)|"(.*?)"/g)].map(([, key, quoted]) => key ?? quoted ?? "");
    return [{ path: [...(names.get(name) ?? [name]), ...keys], next: next?.trim().slice(0, 1) as Reference["next"] }];
  });
}

export function isGlobal([root]: readonly string[]): boolean {
  return root === "input" || root === "data";
}

/** Returns true if one path is the beginning of the other. */
export function overlaps(one: readonly string[], other: readonly string[]): boolean {
  return one.every((key, index) => index >= other.length || key === other[index]);
}

/** Returns the rules that an expression uses, directly or through other rules. */
export function rulesUsedBy({ references }: Expression, rules: readonly RegoRule[]): RegoRule[] {
  const namedBy = (list: readonly Reference[]): RegoRule[] =>
    list.flatMap(({ path }) =>
      path[0] === "data" && path[1] ? rules.filter((rule) => overlaps(rule.path, path)) : [],
    );
  const used = new Set(namedBy(references));
  for (const rule of used) for (const next of namedBy(rule.references)) used.add(next);
  return [...used];
}

/** Returns the references to `input` or `data` of an expression, and of all rules that it uses. */
export function readsOf(root: "input" | "data", expression: Expression, rules: readonly RegoRule[]): Reference[] {
  return [expression, ...rulesUsedBy(expression, rules)].flatMap(({ references }) =>
    references.filter(({ path }) => path[0] === root),
  );
}

/** Returns the expressions in which an undefined value means that the rule finds no violation. */
export function requiredBy({ body }: RegoRule): Expression[] {
  return body.filter(({ text }) => !tokensOf(text).some((token) => /^(?:not|every|with|\|)$/.test(token)));
}

export function titleOf({ path, file, line }: RegoRule): string {
  return `${path.slice(1).join(".")} of ${file}:${line}`;
}
