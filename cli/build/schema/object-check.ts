import type { Delegation } from "../../../shared/contract/documents/root.ts";
import { parseJsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { valueAt } from "../../../shared/kubernetes/json-differences.ts";
import { formatRef, groupKindOf, refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { ExtraCheck } from "../../../shared/render/render-for-build.ts";
import { variablesIn } from "../../../shared/render/secret-variables.ts";
import type { Validator } from "./validator.ts";

/**
 * `warnings` collects the errors that only some of the supported Kubernetes releases would report.
 */
export function schemaCheck(validator: Validator, { kinds }: Delegation): { check: ExtraCheck; warnings: AppError[] } {
  const warnings: AppError[] = [];
  const check: ExtraCheck = function* ({ path: file, file: source, object }, guessed) {
    for (const { path, what, fix, ofValue, isWarning } of validator.check(object)) {
      // The value of this variable is only a sample. Sites have other values.
      const value = valueAt(source, parseJsonPointer(path)) ?? null;
      if (ofValue === true && variablesIn(value, [...guessed]).length > 0) continue;
      // The check of the delegation has already reported the missing namespace of other kinds.
      if (path === "/metadata" && !kinds.includes(groupKindOf(object))) continue;
      const where = `files/${file} ${formatRef(refOf(object))} ${path}`;
      const error = new AppError("schema", what, { where, fix });
      if (isWarning === true) warnings.push(error);
      else yield error;
    }
  };
  return { check, warnings };
}
