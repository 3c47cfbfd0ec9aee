const UNITS = ["", "k", "m", "g", "t", "p", "e"];

/**
 * Parses a Kubernetes quantity such as `5Gi`, `5G`, `5e9`, `5368709120` or `500m`. Returns NaN for
 * anything else, which makes every comparison of size false.
 */
export function parseQuantity(quantity: unknown): number {
  const [, digits, unit = "", binary = ""] =
    /^\+?(\d+\.?\d*|\.\d+|\d+(?:\.\d+)?[eE]\+?\d+)([mkKMGTPE]?)(i?)$/.exec(String(quantity)) ?? [];
  if (digits === undefined) return Number.NaN;
  if (unit === "m") return Number(digits) / 1000;
  return Number(digits) * (binary === "i" ? 1024 : 1000) ** UNITS.indexOf(unit.toLowerCase());
}
