import type { LabelSelector, Labels } from "./schema-types.ts";

/** As in Kubernetes: `NotIn` and `DoesNotExist` also match where the label is absent. */
export function matchesLabels(selector: LabelSelector, labels: Labels): boolean {
  if (!("matchExpressions" in selector) || !Array.isArray(selector.matchExpressions)) {
    return Object.entries(selector).every(([key, value]) => labels[key] === value);
  }
  const matchesAllLabels = Object.entries(selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value);
  return matchesAllLabels && selector.matchExpressions.every((expression) => matchesExpression(expression, labels));
}

function matchesExpression(
  expression: { key: string; operator: "In" | "NotIn" | "Exists" | "DoesNotExist"; values?: string[] | undefined },
  labels: Labels,
): boolean {
  const value = Object.hasOwn(labels, expression.key) ? labels[expression.key] : undefined;
  const isListed = value !== undefined && (expression.values ?? []).includes(value);
  switch (expression.operator) {
    case "In":
      return isListed;
    case "NotIn":
      return !isListed;
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
  }
}
