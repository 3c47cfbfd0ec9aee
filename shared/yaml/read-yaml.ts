import type * as z from "zod/mini";
import { closestMatch } from "../closest-match.ts";
import { schemaError, validationIssues } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { readYamlDocuments } from "./yaml-documents.ts";

/**
 * Reads a YAML file with one document that must match a schema. Throws `malformed`, `unsupported`
 * (anchors, aliases, tags) or `too-large` with `file:line`. Throws `schema` with
 * `file:line /json/pointer`, and with all findings in `errors`.
 */
export function readYaml<T>(text: string, file: string, schema: z.ZodMiniType<T>): T {
  return readYamlWithLines(text, file, schema).value;
}

/**
 * Works like `readYaml`, and also returns a function that locates a part of the value in the file,
 * as `file:line /json/pointer`. `written` is the value without the defaults of the schema.
 */
export function readYamlWithLines<T>(
  text: string,
  file: string,
  schema: z.ZodMiniType<T>,
): { value: T; written: unknown; where(pointer: string): string } {
  const [document, second] = readYamlDocuments(text, file);
  if (document === undefined) throw new AppError("malformed", "the file is empty", { where: file });
  if (second !== undefined) {
    throw new AppError("malformed", "the file has more than one YAML document", {
      where: `${file}:${second.lineOf("")}`,
      fix: "put each document into its own file: split it at `---`",
    });
  }
  const result = schema.safeParse(document.value, { reportInput: true });
  if (result.success) {
    const where = (pointer: string): string => `${file}:${document.lineOf(pointer)} ${pointer}`;
    return { value: result.data, written: document.value, where };
  }
  const issues = validationIssues(result.error.issues).toSorted(
    (a, b) => document.lineOf(a.path) - document.lineOf(b.path),
  );
  const knownKeys = allKeys(schema);
  throw schemaError(
    issues,
    (path) => `${file}:${document.lineOf(path)}`,
    (key) => closestMatch(key, knownKeys),
  );
}

/** Returns the keys of a schema at all levels of nesting. */
function allKeys(schema: z.core.$ZodType): string[] {
  const { def } = schema._zod as {
    def: { shape?: object; options?: readonly z.core.$ZodType[] } & Partial<
      Record<"innerType" | "element" | "valueType", z.core.$ZodType>
    >;
  };
  const below = [
    ...Object.values(def.shape ?? {}),
    ...[def.innerType, def.element, def.valueType].filter((inner) => inner !== undefined),
    ...(def.options ?? []),
  ];
  return [...Object.keys(def.shape ?? {}), ...below.flatMap(allKeys)];
}
