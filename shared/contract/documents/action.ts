import * as z from "zod/mini";
import { duration, durationMs, labelSelector, positiveInteger, textPattern, variableName } from "./schema-types.ts";
import { variableDeclaration } from "./variable.ts";

/**
 * An action is a signed Job template that a site runs when a person asks for it. The schemas are
 * functions, so that an agent builds them only when it sees an action.
 */

export const PARAMETER_PREFIX = "SKERRY_PARAM_";
/** No shell gives these characters a meaning, and no program takes such a value for an option. */
export const PARAMETER_VALUE: RegExp = /^[A-Za-z0-9._:][A-Za-z0-9._:-]{0,252}$/;
export const PARAMETER_RULE = "must have 1 to 253 letters, digits and `._:-`, and must not begin with `-`";

const DAY_MS = 86_400_000;
/** A site stores each run for at least a day. */
const MAX_PER_DAY = 100;

export function parameterValue() {
  return textPattern(PARAMETER_RULE, PARAMETER_VALUE);
}

/** A parameter has the rules of a string variable, so its pattern is anchored and never slow. */
function parameter() {
  const value = parameterValue();
  return z
    .strictObject({ enum: z.optional(z.array(value)), pattern: z.optional(z.string()), default: z.optional(value) })
    .check(
      z.refine((each) => (each.enum ?? each.pattern) !== undefined, "needs `enum` or `pattern`"),
      z.check(({ value: input, issues }) => {
        for (const { path, message } of variableDeclaration.safeParse(input).error?.issues ?? [])
          issues.push({ code: "custom", input, path, message });
      }),
    );
}

export function actionDeclaration() {
  const upToOneDay = duration.check(z.refine((text) => durationMs(text) <= DAY_MS, "must be at most 1d"));
  return z.strictObject({
    description: z.optional(z.string().check(z.maxLength(300))),
    /** The file with the Job. A site never applies this file with the other objects. */
    job: z.string(),
    sites: labelSelector,
    timeout: upToOneDay.check(z.refine((text) => durationMs(text) > 0, "must be longer than 0")),
    minInterval: upToOneDay,
    maxPerDay: positiveInteger.check(z.lte(MAX_PER_DAY)),
    parameters: z.optional(z.record(variableName, parameter())),
  });
}

export type ActionDeclaration = z.infer<ReturnType<typeof actionDeclaration>>;
export type ActionParameters = Readonly<Record<string, string>>;
