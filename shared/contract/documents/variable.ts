import * as z from "zod/mini";
import { variableValue } from "./schema-types.ts";
import { fitsPattern, patternProblem } from "./variable-pattern.ts";

/** The declaration of a variable `${NAME}` in a bundle. */
const declarationShape = z.strictObject({
  /** The default is `string`. */
  type: z.optional(z.enum(["string", "integer", "number", "boolean"])),
  default: z.optional(variableValue),
  enum: z.optional(z.array(variableValue)),
  /** Takes the value only from this label of the site record. */
  label: z.optional(z.string()),
  max: z.optional(z.number()),
  min: z.optional(z.number()),
  pattern: z.optional(z.string()),
  settable: z.optional(z.literal("hub")),
});

export type VariableDeclaration = z.infer<typeof declarationShape>;
type Scalar = z.infer<typeof variableValue>;

export const variableDeclaration = declarationShape.check(
  z.check(({ value, issues }) => {
    const [problem] = declarationProblems(value);
    if (problem === undefined) return;
    const [key, message] = problem;
    issues.push({ code: "custom", input: value, path: [key], message });
  }),
);

/** Returns the reason why the declaration does not allow a value, or null if it does. */
export function valueProblem(declaration: VariableDeclaration, value: Scalar): string | null {
  const type = declaration.type ?? "string";
  if (!isOfType(type, value)) return `must be ${type === "integer" ? "an" : "a"} ${type}`;
  if (declaration.enum !== undefined && !declaration.enum.includes(value))
    return `must be one of ${declaration.enum.join(", ")}`;
  if (typeof value === "number" && declaration.min !== undefined && value < declaration.min)
    return `must be at least ${declaration.min}`;
  if (typeof value === "number" && declaration.max !== undefined && value > declaration.max)
    return `must be at most ${declaration.max}`;
  if (typeof value === "string" && declaration.pattern !== undefined && !fitsPattern(declaration.pattern, value)) {
    return `must match the pattern ${declaration.pattern}`;
  }
  return null;
}

/** Returns the reason why the hub may not set a variable to this value, or null if it may. */
export function hubValueProblem(
  name: string,
  declaration: VariableDeclaration | undefined,
  value: Scalar,
): string | null {
  if (declaration === undefined) return `the bundle does not declare ${name}`;
  if (declaration.label !== undefined) return `${name} takes its value only from the label ${declaration.label}`;
  if (declaration.settable !== "hub") return `only a site record may set ${name}`;
  const problem = valueProblem(declaration, value);
  return problem === null ? null : `${name}: ${JSON.stringify(value).slice(0, 80)} ${problem}`;
}

function isOfType(type: NonNullable<VariableDeclaration["type"]>, value: Scalar): boolean {
  return type === "integer" ? Number.isSafeInteger(value) : typeof value === type;
}

/** Yields each problem with the key that has it. Later problems may be caused by the first. */
function* declarationProblems(
  declaration: VariableDeclaration,
): Generator<readonly [keyof VariableDeclaration, string]> {
  const type = declaration.type ?? "string";
  const isText = type === "string";
  const isNumeric = type === "integer" || type === "number";
  if (declaration.pattern !== undefined && !isText) yield ["pattern", `a ${type} cannot have a pattern`];
  const pattern = declaration.pattern === undefined ? null : patternProblem(declaration.pattern);
  if (pattern !== null) yield ["pattern", pattern];
  for (const key of ["min", "max"] as const) {
    if (declaration[key] !== undefined && !isNumeric) yield [key, `a ${type} cannot have ${key}`];
  }
  if (declaration.min !== undefined && declaration.max !== undefined && declaration.min > declaration.max)
    yield ["min", "min is above max"];
  if (declaration.enum?.length === 0) yield ["enum", "needs at least one value"];
  const invalid = declaration.enum?.find((value) => valueProblem(declaration, value) !== null);
  if (invalid !== undefined) yield ["enum", `${JSON.stringify(invalid)} ${valueProblem(declaration, invalid)}`];
  const defaultProblem = declaration.default === undefined ? null : valueProblem(declaration, declaration.default);
  if (defaultProblem !== null) yield ["default", defaultProblem];
  if (declaration.settable === undefined) return;
  if (declaration.label !== undefined)
    yield ["settable", "the hub cannot set a variable that takes its value from a label"];
  if (isText && declaration.enum === undefined && declaration.pattern === undefined) {
    yield ["settable", "a string that the hub may set needs an enum or a pattern"];
  }
}
