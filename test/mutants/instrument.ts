import { type Expression, type LogicalExpression, parseSync, Visitor } from "oxc-parser";

/** A mutant is the product with one condition that always has the same result. */
export interface Mutant {
  id: number;
  file: string;
  line: number;
  condition: string;
  result: boolean;
}

const COMPARISONS = new Set(["===", "!==", "==", "!=", "<", "<=", ">", ">=", "in", "instanceof"]);
const TAKES_PREDICATE = /\.(?:filter|some|every|find(?:Last)?(?:Index)?)$/;
/** In `isLate && "text"`, the second operand is a value rather than a condition. */
const VALUES = new Set(["ObjectExpression", "ArrayExpression", "TemplateLiteral", "Literal", "TSAsExpression"]);

export function mutantId(condition: number, result: unknown): number {
  return 2 * condition + (result ? 1 : 0);
}

/**
 * Wraps each condition in a call of the global `mutate(number, value)`, so that all mutants are
 * compiled once. The conditions are numbered from `first` on.
 */
export function instrument(file: string, source: string, first: number): { code: string; mutants: Mutant[] } {
  const conditions = [...conditionsIn(file, source)].toSorted(([a], [b]) => a.start - b.start || b.end - a.end);
  const characters = source.split("");
  for (const [index, [{ start, end }]] of [...conditions.entries()].toReversed()) {
    characters[start] = `mutate(${first + index}, ${characters[start]}`;
    characters[end - 1] += ")";
  }
  const mutants = conditions.flatMap(([{ start, end }, results], index) => {
    const line = source.slice(0, start).split("\n").length;
    const condition = source.slice(start, end).replaceAll(/\s+/g, " ");
    return results.map((result) => ({ id: mutantId(first + index, result), file, line, condition, result }));
  });
  return { code: characters.join(""), mutants };
}

/**
 * Finds the conditions and the results to force on them. An operand is dropped: it becomes true in
 * `&&`, and false in `||`. Every other condition is negated, once where it is true and once where
 * it is false, because almost any test would notice both negations together.
 */
function conditionsIn(file: string, source: string): Map<Expression, boolean[]> {
  const found = new Map<Expression, boolean[]>();
  const negate = (test: Expression) => void (found.has(test) || found.set(test, [true, false]));
  const dropOperands = ({ operator, left, right }: LogicalExpression) => {
    if (operator === "??") return;
    if (VALUES.has(right.type)) return negate(left);
    for (const operand of [left, right]) {
      const continuesChain = operand.type === "LogicalExpression" && operand.operator === operator;
      if (!continuesChain) found.set(operand, [operator === "&&"]);
    }
  };
  new Visitor({
    LogicalExpression: dropOperands,
    IfStatement: ({ test }) => negate(test),
    ConditionalExpression: ({ test }) => negate(test),
    BinaryExpression: (node) => {
      if (COMPARISONS.has(node.operator)) negate(node);
    },
    CallExpression: ({ callee, arguments: [callback] }) => {
      if (callback?.type !== "ArrowFunctionExpression" || callback.body.type === "BlockStatement") return;
      if (TAKES_PREDICATE.test(source.slice(callee.start, callee.end))) negate(callback.body);
    },
  }).visit(parseSync(file, source, { preserveParens: false }).program);
  return found;
}
