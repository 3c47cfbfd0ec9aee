import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { AppError } from "../errors.ts";
import { type CelProgram, celObject, compileCel, evaluate } from "../kubernetes/cel.ts";
import { formatRef, type KubeObject, refOf } from "../kubernetes/kube-object.ts";

/** The number is limited because every check runs on every object. */
const MAX_CHECKS = 64;

export type CompiledChecks = readonly { readonly program: CelProgram; readonly message: string }[];

/** Throws `schema`, `unsupported` or `too-large`. */
export function compileChecks(checks: BundleManifest["checks"] = []): CompiledChecks {
  if (checks.length > MAX_CHECKS) {
    const message = `the bundle has ${checks.length} checks, the limit is ${MAX_CHECKS}`;
    throw new AppError("too-large", message, { where: "bundle.json /checks" });
  }
  return checks.map(({ cel, message }, index) => ({
    program: compileCel(cel, `bundle.json /checks/${index}/cel`),
    message,
  }));
}

/**
 * Yields `policy` for each check that fails or has no result, and `too-large` if the object is too
 * large for CEL.
 */
export function* policyRefusals(object: KubeObject, checks: CompiledChecks, path: string): Generator<AppError> {
  if (checks.length === 0) return;
  const where = `files/${path} ${formatRef(refOf(object))}`;
  const celValue = toCelObject(object, where);
  if (celValue instanceof AppError) return yield celValue;
  for (const [index, { program, message }] of checks.entries()) {
    const result = evaluate(program, celValue);
    if (result === true) continue;
    const check = `check ${index} of the bundle (${message})`;
    if (result === false) yield new AppError("policy", `${check} fails`, { where });
    else {
      yield new AppError("policy", `${check} has no result: ${result.why}`, {
        where,
        fix: `make \`${program.source.slice(0, 200)}\` true or false for every object, with has() and object.kind`,
      });
    }
  }
}

function toCelObject(object: KubeObject, where: string): ReturnType<typeof celObject> | AppError {
  try {
    return celObject(object);
  } catch (cause) {
    if (cause instanceof AppError) return new AppError(cause.code, cause.message, { where, cause });
    throw cause;
  }
}
