import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { AppError } from "../errors.ts";
import { type CelProgram, compileCel } from "../kubernetes/cel.ts";

/** The number is limited because every rule stays in memory as long as its bundle runs. */
const MAX_RULES = 64;

/** Health rules by `apiVersion kind`, such as `cert-manager.io/v1 Certificate`. */
export type HealthRules = ReadonlyMap<string, CelProgram>;

export const NO_RULES: HealthRules = new Map();

/** Throws `schema`, `unsupported` or `too-large`. */
export function compileHealthRules(rules: BundleManifest["health"]["rules"] = []): HealthRules {
  if (rules.length === 0) return NO_RULES;
  if (rules.length > MAX_RULES) {
    const message = `the bundle has ${rules.length} health rules, the limit is ${MAX_RULES}`;
    throw new AppError("too-large", message, { where: "bundle.json /health/rules" });
  }
  const compiled = new Map<string, CelProgram>();
  for (const [index, { apiVersion, kind, cel }] of rules.entries()) {
    const where = `bundle.json /health/rules/${index}`;
    const key = `${apiVersion} ${kind}`;
    if (compiled.has(key)) {
      throw new AppError("schema", `there is already a health rule for ${key}`, { where, fix: "join the two with &&" });
    }
    // The hub receives the reason of a failed rule, which could quote a secret value.
    if (key === "v1 Secret") throw new AppError("schema", "a health rule cannot read Secrets", { where });
    compiled.set(key, compileCel(cel, `${where}/cel`));
  }
  return compiled;
}
