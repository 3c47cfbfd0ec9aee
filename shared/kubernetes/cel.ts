import { Environment } from "@marcbachmann/cel-js";
import { AppError } from "../errors.ts";
import { type CelMeter, celMeter, meteredSource } from "./cel-meter.ts";
import type { Json, KubeObject } from "./kube-object.ts";

/**
 * Evaluates CEL as Kubernetes does, over one object that expressions call `object`. Work is limited
 * by counting steps (`cel-meter.ts`) rather than by time, so that a rule has the same result on
 * every machine.
 */

export const CEL_MAX_LENGTH = 4096;
/** Limits the size of an object that expressions can read, to limit the memory that it takes. */
export const CEL_MAX_VALUES = 100_000;
const MAX_DEPTH = 100;
/**
 * Messages are truncated because they may quote an expression's type, which can have any length.
 */
const MAX_MESSAGE_CHARS = 300;

declare const compiled: unique symbol;
declare const prepared: unique symbol;

export interface CelProgram {
  readonly source: string;
  readonly run: (variables: { object: CelValue }) => unknown;
  readonly meter: CelMeter;
  readonly [compiled]: true;
}

export type CelValue = null | boolean | bigint | number | string | CelValue[] | Map<string, CelValue>;

/**
 * An object converted for CEL. Convert an object once, and reuse the result for all expressions.
 */
export interface CelObject {
  readonly value: CelValue;
  readonly [prepared]: true;
}

/** Why an expression has no result, such as a missing field or too many steps. */
export interface CelFailure {
  readonly why: string;
}

/**
 * Throws `schema` for invalid CEL, an unknown variable or a result that is not a boolean. Also
 * throws `too-large`, and `unsupported` for a function that is not allowed. `matches` is not
 * allowed, because a regular expression can run for seconds.
 */
export function compileCel(source: string, where: string): CelProgram {
  if (source.length > CEL_MAX_LENGTH) {
    const message = `the expression has ${source.length} characters, the limit is ${CEL_MAX_LENGTH}`;
    throw new AppError("too-large", message, { where });
  }
  const meter = celMeter();
  const meteredEnvironment = newEnvironment({ maxDepth: 4 * MAX_DEPTH });
  for (const { signature, run } of meter.functions) meteredEnvironment.registerFunction(signature, run);
  return { source, run: meteredEnvironment.parse(checkedSource(source, where)), meter } as unknown as CelProgram;
}

/**
 * Every expression needs its own environment, because an environment keeps all the types that its
 * expressions produce.
 */
function newEnvironment(limits: { maxDepth?: number; maxAstNodes?: number }): Environment {
  // With false, a list may mix types, as the lists of an object do.
  return new Environment({ homogeneousAggregateLiterals: false, limits }).registerVariable("object", "dyn");
}

function checkedSource(source: string, where: string): string {
  const plainEnvironment = newEnvironment({ maxAstNodes: 1000 });
  try {
    // The depth is checked first: the types of a deeply nested expression can fill the memory.
    const metered = meteredSource(plainEnvironment.parse(source).ast, MAX_DEPTH, where);
    const { valid, type, error } = plainEnvironment.check(source);
    if (!valid) throw compileError(error, where);
    if (type === "bool" || type === "dyn") return metered;
    const message = `the result of the expression is of type ${type?.slice(0, MAX_MESSAGE_CHARS)}, not bool`;
    throw new AppError("schema", message, { where, fix: "compare it with a value" });
  } catch (cause) {
    throw cause instanceof AppError ? cause : compileError(cause, where);
  }
}

function compileError(cause: unknown, where: string): AppError {
  if (cause instanceof RangeError) {
    return new AppError("too-large", "the expression nests too deep", { where, cause });
  }
  const { message: reason, code, offset } = errorDetails(cause);
  const place = offset === undefined ? "" : ` (at character ${offset + 1})`;
  const message = `invalid CEL expression: ${reason}${place}`;
  return new AppError(code === "limit_exceeded" ? "too-large" : "schema", message, { where, cause });
}

/** Never throws, and takes a few tens of milliseconds at most. */
export function evaluate(program: CelProgram, object: CelObject): boolean | CelFailure {
  const { stackTraceLimit } = Error;
  // `exists` and `||` continue after an error, and creating stack traces would take most of the
  // time.
  Error.stackTraceLimit = 0;
  program.meter.reset();
  let result: unknown;
  try {
    result = program.run({ object: object.value });
  } catch (cause) {
    result = { why: errorDetails(cause).message };
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
  if (program.meter.isExhausted()) return { why: "the expression takes too many steps on this object" };
  if (typeof result === "boolean") return result;
  if (isFailure(result)) return result;
  return { why: "the result of the expression is neither true nor false" };
}

function isFailure(result: unknown): result is CelFailure {
  return typeof result === "object" && result !== null && "why" in result && typeof result.why === "string";
}

function errorDetails(cause: unknown): { message: string; code?: string; offset?: number } {
  if (!(cause instanceof Error)) return { message: String(cause) };
  const { summary, code, range } = cause as Error & { summary?: string; code?: string; range?: { start: number } };
  // The package adds lines that show the source.
  const message = summary ?? cause.message.split("\n")[0] ?? "";
  return {
    message: message.slice(0, MAX_MESSAGE_CHARS),
    ...(code !== undefined && { code }),
    ...(range && { offset: range.start }),
  };
}

/**
 * Converts integers to CEL's `int` and other numbers to `double`, as the API server does. Throws
 * `too-large`, and leaves it to the caller to add `where`.
 */
export function celObject(object: KubeObject): CelObject {
  let values = 0;
  const convert = (value: Json, depth: number): CelValue => {
    values += 1;
    if (values > CEL_MAX_VALUES) {
      throw new AppError("too-large", `the object has more than ${CEL_MAX_VALUES} values, too many for CEL`);
    }
    if (depth > MAX_DEPTH) {
      throw new AppError("too-large", `the object nests deeper than ${MAX_DEPTH} levels, too deep for CEL`);
    }
    if (typeof value === "number") return Number.isInteger(value) && Math.abs(value) < 2 ** 63 ? BigInt(value) : value;
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => convert(item, depth + 1));
    // A Map is used instead of an object, because a ConfigMap may have the key `constructor`.
    return new Map(Object.entries(value).map(([key, item]) => [key, convert(item, depth + 1)]));
  };
  return { value: convert(object, 0) } as CelObject;
}
