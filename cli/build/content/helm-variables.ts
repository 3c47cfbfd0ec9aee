import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { type VariableDeclaration, valueProblem } from "../../../shared/contract/documents/variable.ts";
import { AppError } from "../../../shared/errors.ts";
import { type Difference, differences } from "../../../shared/kubernetes/json-differences.ts";
import { formatRef, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { sampleValues } from "../../../shared/render/sample-values.ts";
import type { Value } from "../../../shared/render/variable-values.ts";
import { asKubectl } from "../../../shared/yaml/yaml-scalar.ts";
import { decodeSecretVariables, decodeValues } from "../secrets/secret-variables.ts";
import type { ChartTrial } from "./chart-trial.ts";
import { differentMeaning, formatPair } from "./embedded-text.ts";
import { hasVariable, type Values, withValues } from "./helm-values.ts";
import type { ObjectFile } from "./manifests.ts";

const FIX =
  "set this field in an overlay's patch, where variables work, or give each group of sites its own values file under overlays";

interface Finding {
  error: AppError;
  isWarning: boolean;
}

/**
 * Helm runs during the build, and a site sets the variables later. A chart therefore sees the text
 * `${NAME}`, for which `if`, `int` or `b64enc` give a wrong result. To detect that, this function
 * compares what a site would get with what Helm renders from the real value.
 */
export async function checkChartVariables(
  trials: readonly ChartTrial[],
  variables: Readonly<Record<string, VariableDeclaration>>,
  where: (pointer: string) => string,
): Promise<{ faults: AppError[]; warnings: string[] }> {
  const used = Object.entries(variables).filter(([name]) =>
    trials.some(({ valuesText }) => hasVariable(valuesText, name)),
  );
  const findings: Finding[] = [];
  for (const [name, declaration] of used) {
    const tries = valuesToTry(declaration).map((value) => new Map([[name, value]]));
    const found = await worstFinding(trials, tries, variables);
    const isInObjects = trials.some(({ files }) =>
      files.some(({ object }) => hasVariable(JSON.stringify(object), name)),
    );
    if (found !== null) findings.push(found);
    else if (!isInObjects) findings.push(withoutEffect(name, where(`/variables/${name}`)));
  }
  if (used.length > 1 && findings.every(({ isWarning }) => isWarning)) {
    // One variable can hide another, as in `if or .Values.a .Values.b`.
    const tries = [0, 1].map((index): Values => {
      const samples = used.map(([name, declaration]) => ({ name, values: valuesToTry(declaration) }));
      return new Map(samples.flatMap(({ name, values }) => values.slice(0, index + 1).map((value) => [name, value])));
    });
    const found = await worstFinding(trials, tries, variables);
    if (found?.isWarning === false) findings.push(found);
  }
  return {
    faults: findings.flatMap(({ error, isWarning }) => (isWarning ? [] : [error])),
    warnings: findings.flatMap(({ error, isWarning }) =>
      isWarning ? [`${error.where}: ${error.message}; ${error.fix}`] : [],
    ),
  };
}

/**
 * A single value may hide a computation: `int` of any text is 0, and `lower` does not change "a".
 */
function valuesToTry(declaration: VariableDeclaration): Value[] {
  const more = [2, "Any-text.1"].filter((value) => valueProblem(declaration, value) === null);
  return [...new Set([...sampleValues(declaration), ...more])];
}

/** Returns the first error, or else the first warning. */
async function worstFinding(
  trials: readonly ChartTrial[],
  tries: readonly Values[],
  variables: Readonly<Record<string, VariableDeclaration>>,
): Promise<Finding | null> {
  let warning: Finding | null = null;
  for (const trial of trials) {
    for (const values of tries) {
      if (![...values.keys()].some((name) => hasVariable(trial.valuesText, name))) continue;
      const found = await tryValues(trial, values);
      if (found?.isWarning === false && !hasUnnamedZero(values, variables)) return found;
      if (found !== null) warning ??= found.isWarning ? found : onlyForZero(found);
    }
  }
  return warning;
}

async function tryValues(trial: ChartTrial, values: Values): Promise<Finding | null> {
  const settings = [...values].map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(", ");
  const names = [...values.keys()].map((name) => `\${${name}}`).join(", ");
  const withMarkers = new Map([...trial.markers, ...values]);
  let rendered: readonly ObjectFile[];
  try {
    rendered = await trial.renderWith(withMarkers);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const message = `the chart cannot be checked with ${settings}: ${error.message}`;
    const fix = "if no site may have this value, limit the variable by enum, pattern, min or max";
    return { error: new AppError("variable", message, { where: error.where, fix }), isWarning: true };
  }
  // A checksum is there to restart Pods for a new value, which a site does by itself.
  const wrong = wrongFields(trial, rendered, withMarkers).find((field) => !isChecksum(field));
  if (wrong === undefined) return null;
  const [expected, actual] = formatPair([wrong.after, wrong.before]);
  const message = `the chart computes with ${names} before a site sets the value: with ${settings} it gives ${expected}, but the site would get ${actual}`;
  return { error: new AppError("variable", message, { where: wrong.where, fix: FIX }), isWarning: false };
}

/**
 * In the result, `before` is what a site would get, and `after` is what Helm renders from the
 * values.
 */
export function wrongFields(
  trial: ChartTrial,
  rendered: readonly ObjectFile[],
  values: Values,
): (Difference & { where: string })[] {
  const byName = (files: readonly ObjectFile[]) =>
    new Map(
      decodeSecretVariables(files, trial.secretVariables).map((file) => {
        const atSite = decodeValues({ ...file, object: withValues(file.object, values) as KubeObject }, () => true);
        return [formatRef(refOf(atSite.object)), atSite];
      }),
    );
  const [actual, expected] = [byName(trial.files), byName(rendered)];
  return [...new Map([...expected, ...actual])].flatMap(([name, { where }]) =>
    differences(actual.get(name)?.object, expected.get(name)?.object)
      .filter((difference) => !differsInTypeOnly(difference))
      .flatMap(({ path, before, after }) => {
        const parts = differentMeaning([before, after]);
        return parts === null ? [] : [{ path, before: parts[0], after: parts[1], where: where(jsonPointer(path)) }];
      }),
  );
}

/**
 * A difference in type is ignored, because the field that holds a variable decides its type later.
 */
function differsInTypeOnly({ before = null, after = null }: Difference): boolean {
  const [a, b] = [before, after].map((value) => (typeof value === "string" ? asKubectl(value) : value));
  return a === b;
}

/** Charts write a checksum of their configuration into the Pods, so that a change restarts them. */
export function isChecksum({ path, before, after }: Difference): boolean {
  const isHash = [before, after].every((value) => typeof value === "string" && /^[0-9a-f]{8,}$/.test(value));
  return isHash && path.at(-2) === "annotations";
}

/**
 * Helm's `default` and `with` treat 0 as unset. A variable may allow 0 only because its `min` is
 * missing, so a difference at 0 is only a warning unless the declaration names 0.
 */
function hasUnnamedZero(values: Values, variables: Readonly<Record<string, VariableDeclaration>>): boolean {
  return [...values].some(([name, value]) => {
    const declaration = variables[name] ?? {};
    return value === 0 && ![declaration.default, declaration.min, ...(declaration.enum ?? [])].includes(0);
  });
}

function onlyForZero({ error: { message, where } }: Finding): Finding {
  const fix = "if no site may have 0, give the variable `min: 1`";
  return { error: new AppError("variable", message, { where, fix }), isWarning: true };
}

function withoutEffect(name: string, where: string): Finding {
  const message = `the values have \${${name}}, but the chart puts it into no object, so its value changes nothing there`;
  const fix = "correct the key in the values; if the chart only compares the value, use values files under overlays";
  return { error: new AppError("variable", message, { where, fix }), isWarning: true };
}
