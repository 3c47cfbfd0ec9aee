import { formatError } from "../errors.ts";
import { type CelProgram, celObject, evaluate } from "../kubernetes/cel.ts";
import { HEALTHY, type HealthVerdict } from "../kubernetes/health.ts";
import type { KubeObject } from "../kubernetes/kube-object.ts";
import { progressing } from "./conditions.ts";

/** A report has 200 characters for the rule and the name of the object. */
const MAX_RULE_LENGTH = 80;

/**
 * A rule that throws an error counts as not met yet, because most errors last only while a field is
 * missing.
 */
export function celHealth(rule: CelProgram, object: KubeObject): HealthVerdict {
  const result = evaluateRule(rule, object);
  if (result === true) return HEALTHY;
  const source = rule.source.replaceAll(/\s+/g, " ").trim();
  const shown = source.length > MAX_RULE_LENGTH ? `${source.slice(0, MAX_RULE_LENGTH)}...` : source;
  const message = `does not meet its health rule \`${shown}\``;
  return progressing(result === false ? message : `${message}: ${result}`);
}

/** Returns the error as text if the rule cannot be evaluated. */
function evaluateRule(rule: CelProgram, object: KubeObject): boolean | string {
  const { managedFields: _, ...metadata } = object.metadata;
  try {
    const result = evaluate(rule, celObject({ ...object, metadata: { ...metadata, name: object.metadata.name } }));
    // The quoted parts are values of the object, which may be secret.
    return typeof result === "boolean" ? result : result.why.replaceAll(/"[^"]*"?/g, '"..."');
  } catch (error) {
    return formatError(error);
  }
}
