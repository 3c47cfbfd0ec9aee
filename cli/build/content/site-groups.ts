import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { selectorsOverlap } from "../../../shared/render/selector-overlap.ts";

/** The number of groups is limited because Helm runs at least twice for each. */
const MAX_GROUPS = 100;

interface Expression {
  key: string;
  operator: keyof typeof OPPOSITE;
  values?: string[] | undefined;
}

const OPPOSITE = { In: "NotIn", NotIn: "In", Exists: "DoesNotExist", DoesNotExist: "Exists" } as const;

/** A group holds the sites that match the same entries. */
export interface SiteGroup<T> {
  sites: LabelSelector;
  /** The entries keep their original order. */
  matching: readonly T[];
}

/**
 * Divides all possible sites into groups, so that each site is in exactly one group. A selector
 * cannot express "or", so several groups may have the same entries. Throws `too-large` if there are
 * too many groups.
 */
export function siteGroups<T extends { sites: LabelSelector }>(entries: readonly T[], where: string): SiteGroup<T>[] {
  let groups: { all: Expression[]; matching: T[] }[] = [{ all: [], matching: [] }];
  for (const entry of entries) {
    const wanted = expressionsOf(entry.sites);
    groups = groups.flatMap(({ all, matching }) => {
      if (!isPossible([...all, ...wanted])) return [{ all, matching }];
      // The sites that do not match are divided by the first expression that they fail.
      const others = wanted.map((expression, index) => [...all, ...wanted.slice(0, index), opposite(expression)]);
      return [
        ...others.filter(isPossible).map((expressions) => ({ all: expressions, matching })),
        { all: [...all, ...wanted], matching: [...matching, entry] },
      ];
    });
    if (groups.length > MAX_GROUPS) {
      throw new AppError("too-large", `the overlays with values divide the sites into more than ${MAX_GROUPS} groups`, {
        where,
        fix: "select the sites by fewer different labels, or use variables and patches",
      });
    }
  }
  return groups.map(({ all, matching }) => ({ sites: { matchExpressions: withoutImplied(all) }, matching }));
}

function expressionsOf(selector: LabelSelector): Expression[] {
  const ofLabels = (labels: object | string): Expression[] =>
    Object.entries(labels).map(([key, value]) => ({ key, operator: "In", values: [String(value)] }));
  if (!("matchExpressions" in selector) || !Array.isArray(selector.matchExpressions)) return ofLabels(selector);
  return [...ofLabels(selector.matchLabels ?? {}), ...selector.matchExpressions];
}

function opposite(expression: Expression): Expression {
  return { ...expression, operator: OPPOSITE[expression.operator] };
}

function isPossible(matchExpressions: Expression[]): boolean {
  return selectorsOverlap([{ matchExpressions }]);
}

/** Removes expressions that others imply, because signers have to read these selectors. */
function withoutImplied(expressions: readonly Expression[]): Expression[] {
  const kept: Expression[] = [];
  for (const [index, expression] of expressions.entries()) {
    if (isPossible([...kept, ...expressions.slice(index + 1), opposite(expression)])) kept.push(expression);
  }
  return kept;
}
