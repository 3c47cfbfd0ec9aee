import { AppError } from "../../errors.ts";
import { type LabelSelector, labelSelector } from "./schema-types.ts";

type Expression = { key: string; operator: "In" | "NotIn" | "Exists" | "DoesNotExist"; values?: string[] };

/** A term ends at a comma, unless the comma is inside parentheses. */
const TERM = /(?:\([^()]*\)|[^,()])+/g;
const SET = /^(\S+)\s+(in|notin)\s*\(([^()]*)\)$/;
const EQUALITY = /^([^\s=!]+)\s*(==?|!=)\s*([^\s=!()]*)$/;
const EXISTENCE = /^(!?)\s*([^\s=!()]+)$/;

/**
 * Parses a selector in the syntax of `kubectl -l`, such as `ring=lab,role!=kiosk,region in
 * (north,south),!retired`. Throws `usage`.
 */
export function parseSelector(text: string): LabelSelector {
  const terms = text.trim() === "" ? [] : (text.match(TERM) ?? []);
  // Any text outside the terms is a surplus comma or an unmatched parenthesis.
  const isComplete = terms.join(",") === text || text.trim() === "";
  const matchExpressions = terms.map((term) => parseTerm(term.trim()));
  const parsed = labelSelector.safeParse({ matchExpressions });
  if (isComplete && parsed.success) return parsed.data;
  throw invalid(text);
}

function parseTerm(term: string): Expression {
  const [, setKey, operator, list] = SET.exec(term) ?? [];
  if (setKey !== undefined && list !== undefined) {
    const values = list.split(",").map((value) => value.trim());
    return { key: setKey, operator: operator === "in" ? "In" : "NotIn", values };
  }
  const [, key, sign, value] = EQUALITY.exec(term) ?? [];
  if (key !== undefined && value !== undefined) {
    return { key, operator: sign === "!=" ? "NotIn" : "In", values: [value] };
  }
  const [, not, name] = EXISTENCE.exec(term) ?? [];
  if (name === undefined) throw invalid(term);
  return { key: name, operator: not === "!" ? "DoesNotExist" : "Exists" };
}

function invalid(text: string): AppError {
  return new AppError("usage", `${text} is not a label selector`, {
    fix: "write it as for kubectl: `ring=lab,role!=kiosk,region in (north,south),!retired`",
  });
}
