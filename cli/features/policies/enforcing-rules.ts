/** This file tells without any tool whether a file has a rule that could stop a release. */
import { AppError } from "../../../shared/errors.ts";
import { isJsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { isForKyverno, mayRefuse } from "./kyverno-policies.ts";
import type { PolicyFile } from "./policy-tool.ts";

const REFUSING_RULE = /^\s*(?:deny|violation)(?:_[a-zA-Z0-9]+)*\b/m;
/** Rules for Terraform, Dockerfiles and HTTP requests read these fields. */
const OTHER_INPUT = /\.(?:resource_changes|planned_values|Cmd)\b|\binput\.(?:resource|attributes|method|user)\b/;
export const KUBERNETES_INPUT: RegExp = /\b(?:apiVersion|kind|metadata|spec)\b/;
const HELM_TEMPLATE = /\{\{-|\{\{[^}\n]* \.(?:Values|Release)\./;

export function mayStopRelease({ path, text }: PolicyFile): boolean {
  if (path.endsWith(".rego"))
    return REFUSING_RULE.test(text) && (KUBERNETES_INPUT.test(text) || !OTHER_INPUT.test(text));
  if (!/kyverno|Policy/.test(text)) return false;
  try {
    const { documents } = readYamlAsKubectl(text, path);
    return documents.some(({ value }) => isJsonObject(value) && isForKyverno(value) && mayRefuse(value));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // A syntax error in a fleet's only policy must not turn the check off.
    return text.includes("kyverno.io/v") && !HELM_TEMPLATE.test(text);
  }
}
