import type { LabelSelector, Labels } from "./schema-types.ts";

/** Formats a selector in the syntax that `parseSelector` reads. */
export function formatSelector(selector: LabelSelector): string {
  if (!("matchExpressions" in selector) || !Array.isArray(selector.matchExpressions)) {
    return formatLabels(selector as Labels).join(",");
  }
  const expressions = selector.matchExpressions.map(({ key, operator, values = [] }) => {
    if (operator === "Exists") return key;
    if (operator === "DoesNotExist") return `!${key}`;
    const [only] = values;
    if (values.length === 1) return `${key}${operator === "In" ? "=" : "!="}${only}`;
    return `${key} ${operator === "In" ? "in" : "notin"} (${values.join(",")})`;
  });
  return [...formatLabels((selector.matchLabels ?? {}) as Labels), ...expressions].join(",");
}

function formatLabels(labels: Labels): string[] {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`);
}
