import * as z from "zod/mini";
import { AppError } from "../../errors.ts";

/** `path` is a JSON pointer (RFC 6901) such as `/scope/0/sites`. */
export interface ValidationIssue {
  path: string;
  message: string;
  /** Is set if the fault is not in the value, but in whether its key is there. */
  key?: "unknown" | "missing";
}

/** Throws `schema` if the value does not match the schema. */
export function validate<T>(schema: z.ZodMiniType<T>, value: unknown, where: string): T {
  const result = schema.safeParse(value, { reportInput: true });
  if (result.success) return result.data;
  throw schemaError(validationIssues(result.error.issues), () => where);
}

/**
 * Combines the issues into one error, which shows the first issue and lists all of them in
 * `errors`. `where` locates a path in the file. `suggest` returns the correct spelling of a
 * misspelt key, or the key itself if it is known at another level.
 */
export function schemaError(
  issues: readonly ValidationIssue[],
  where: (path: string) => string,
  suggest: (key: string) => string | undefined = () => undefined,
): AppError {
  const suggestions = new Map(
    issues.filter(isUnknownKey).map(({ path }) => [path, suggest(parseJsonPointer(path).at(-1) ?? "")]),
  );
  const intendedPaths = new Set(
    [...suggestions].map(([path, key]) => `${path.slice(0, path.lastIndexOf("/"))}/${key}`),
  );
  // If a missing key is present under a misspelt name, only the misspelling is reported.
  const errors = issues
    .filter(({ path, key }) => !(key === "missing" && intendedPaths.has(path)))
    .map((issue) => {
      const { path, message } = issue;
      return new AppError("schema", message, {
        where: `${where(path)} ${path === "" ? "/" : path}`,
        fix: fixFor(issue, suggestions.get(path)),
        subcode: isUnknownKey(issue) ? "unknown-key" : undefined,
      });
    });
  const first = errors.find(({ subcode }) => subcode === "unknown-key") ?? errors[0];
  if (first !== undefined && errors.length === 1) return first;
  return new AppError("schema", `${first?.message} (and ${errors.length - 1} more)`, {
    where: first?.where,
    fix: first?.fix,
    subcode: first?.subcode,
    errors,
  });
}

const MISSING = "missing";

function isUnknownKey({ key }: ValidationIssue): boolean {
  return key === "unknown";
}

function fixFor(issue: ValidationIssue, suggestion: string | undefined): string {
  if (suggestion !== undefined && suggestion === parseJsonPointer(issue.path).at(-1))
    return "check its indentation: this key is known, but not at this place";
  if (suggestion !== undefined) return `did you mean ${suggestion}?`;
  if (issue.key === "missing") return "add this key";
  return isUnknownKey(issue) ? "correct or remove this key; unknown keys are never ignored" : "correct it";
}

/** Converts zod's issues to messages for people, in the order of the document. */
export function validationIssues(
  issues: readonly z.core.$ZodIssue[],
  base: readonly PropertyKey[] = [],
): ValidationIssue[] {
  return issues.flatMap((issue): ValidationIssue[] => {
    const path = [...base, ...issue.path];
    if (issue.code === "unrecognized_keys") {
      return issue.keys.map((key) => ({
        path: jsonPointer([...path, key]),
        message: `unknown key "${key}"`,
        key: "unknown",
      }));
    }
    const closest = issue.code === "invalid_union" ? closestShape(issue.errors) : undefined;
    if (closest !== undefined) return validationIssues(closest, path);
    const [keyIssue] = issue.code === "invalid_key" ? issue.issues : [];
    if (keyIssue !== undefined) return [{ path: jsonPointer(path), message: `this key ${describeIssue(keyIssue)}` }];
    const described = { path: jsonPointer(path), message: describeIssue(issue) };
    return [isMissing(issue) ? { ...described, key: "missing" } : described];
  });
}

/**
 * Guesses which alternative of a union the author meant, by choosing the one with the deepest
 * issue. Returns undefined if the value resembles none of them.
 */
function closestShape(shapes: readonly (readonly z.core.$ZodIssue[])[]): readonly z.core.$ZodIssue[] | undefined {
  const depth = (shape: readonly z.core.$ZodIssue[]) => Math.max(0, ...shape.map(({ path }) => path.length));
  const inside = shapes.filter((shape) => depth(shape) > 0);
  return inside.toSorted((a, b) => depth(b) - depth(a) || a.length - b.length)[0];
}

/** Formats a path as a JSON pointer (RFC 6901). */
export function jsonPointer(path: readonly PropertyKey[]): string {
  return path.map((part) => `/${String(part).replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");
}

export function parseJsonPointer(pointer: string): string[] {
  return pointer
    .split("/")
    .slice(1)
    .map((token) => token.replaceAll("~1", "/").replaceAll("~0", "~"));
}

/** zod uses this message if a schema does not define its own. */
const DEFAULT_MESSAGE = "Invalid input";

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: "text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  tuple: "a list",
  object: "an object",
  record: "an object",
};

function isMissing({ input, code, message }: z.core.$ZodIssue): boolean {
  return input === undefined && (message !== DEFAULT_MESSAGE || code === "invalid_type" || code === "invalid_union");
}

function describeIssue(issue: z.core.$ZodIssue): string {
  if (issue.message !== DEFAULT_MESSAGE) return isMissing(issue) ? `${MISSING}; ${issue.message}` : issue.message;
  switch (issue.code) {
    case "invalid_type": {
      const kind = `must be ${TYPE_NAMES[issue.expected] ?? issue.expected}`;
      return isMissing(issue) ? `${MISSING}; ${kind}` : kind;
    }
    case "invalid_value":
      return `must be ${issue.values.map((value) => JSON.stringify(value)).join(" or ")}`;
    case "too_small":
      return `must ${describeLimit(issue.origin, `${issue.inclusive === false ? "more than" : "at least"} ${issue.minimum}`)}`;
    case "too_big":
      return `must ${describeLimit(issue.origin, `at most ${issue.maximum}`)}`;
    case "invalid_union":
      return isMissing(issue) ? MISSING : "has none of the accepted forms";
    default:
      return issue.message;
  }
}

function describeLimit(origin: string, limit: string): string {
  const isOne = limit.endsWith(" 1");
  if (origin === "string") return `have ${limit} ${isOne ? "character" : "characters"}`;
  return origin === "array" ? `have ${limit} ${isOne ? "entry" : "entries"}` : `be ${limit}`;
}
