import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import type { AppError } from "../../../shared/errors.ts";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { describeGuard, formatReference, type Guard, parseReference } from "../../../shared/render/encodings.ts";
import { keysWithVariables, variablesIn } from "../../../shared/render/secret-variables.ts";
import { withDetails } from "../../error-details.ts";
import { type ChartTrial, counterpartOf, renderOrNull, withField } from "../content/chart-trial.ts";
import { hasVariable, type Values, withValues } from "../content/helm-values.ts";
import { checkChartVariables, wrongFields } from "../content/helm-variables.ts";
import type { ObjectFile } from "../content/manifests.ts";
import { decodeSecretVariables } from "./secret-variables.ts";

/**
 * The sample is long enough for most charts, and has each special character that the guard `simple`
 * allows.
 */
const SAMPLE = "Any-password/with+32_character.1";
const FIX = "give the chart a Secret of your own that has the variable, often as existingSecret";

const PUNCTUATION = `${SAMPLE}!$%&()*,:;<=>?@[]^\`{|}~#\u{1F600}`;

/**
 * Lists values that some charts change, as with `replace`, `trim` or `indent`, and the guard that
 * keeps such values out. From each list, the first value that the chart accepts is used. The emoji
 * makes `toYaml` choose double quotes. A template may fail for one kind of quote, so each kind has
 * its own run.
 */
const UNUSUAL: readonly (readonly [values: readonly string[], guard: Guard])[] = [
  [[`${PUNCTUATION} 'x`, `*${SAMPLE.slice(1)}`], "simple"],
  [[`${PUNCTUATION} "\\qx`, `"${SAMPLE.slice(1)}`], "simple"],
  [[`${SAMPLE}\u{1F600} `], "trimmed"],
  [[`${SAMPLE}\u{1F600}\nx`], "oneLine"],
];

/** Refuses a chart that transforms every value of a secret variable, as with `sha256sum`. */
export async function checkChartSecrets(
  trials: readonly ChartTrial[],
  names: readonly string[],
  where: (pointer: string) => string,
): Promise<{ faults: AppError[]; warnings: string[] }> {
  const { faults, warnings } = await checkChartVariables(
    trials,
    Object.fromEntries(names.map((name) => [name, { enum: [SAMPLE] }])),
    () => where("/secretVariables"),
  );
  return {
    faults: faults.map((fault) => withDetails(fault, { fix: FIX })),
    warnings,
  };
}

/**
 * If the chart changes only unusual values, in a way that no encoding reproduces, a guard makes the
 * sites refuse those values. Returns the trial's files in order.
 */
export async function withGuards(trial: ChartTrial): Promise<{ files: readonly ObjectFile[]; warnings: string[] }> {
  const names = trial.secretVariables.filter((name) => hasVariable(trial.valuesText, name));
  const files = decodeSecretVariables(trial.files, trial.secretVariables);
  const warnings: string[] = [];
  for (const [candidates, guard] of names.length === 0 ? [] : UNUSUAL) {
    const run = await firstAccepted(trial, names, candidates);
    if (run === null) continue;
    for (const [index, file] of files.entries()) {
      const original = trial.files[index] ?? file;
      for (const { path, text, where } of changedTexts(trial, file, original, run)) {
        files[index] = withField(files[index] ?? file, path, guarded(text, names, guard));
        warnings.push(
          `${where}: the chart changes some values of ${variablesIn(text, names).join(" or ")}, so sites refuse a value that ${describeGuard(guard)}; to allow every value, ${FIX}`,
        );
      }
    }
  }
  return { files, warnings };
}

/** Describes a run of Helm in which all secret variables have the same value. */
interface Run {
  value: string;
  rendered: readonly ObjectFile[];
  valuesWith(value: string): Values;
}

async function firstAccepted(
  trial: ChartTrial,
  names: readonly string[],
  candidates: readonly string[],
): Promise<Run | null> {
  const valuesWith = (value: string): Values =>
    new Map([...trial.markers, ...names.map((name) => [name, value] as const)]);
  for (const value of candidates) {
    const rendered = await renderOrNull(trial, valuesWith(value));
    if (rendered !== null) return { value, rendered, valuesWith };
  }
  return null;
}

/** Returns the texts of a Secret that would differ at a site from what Helm renders in this run. */
function changedTexts(
  trial: ChartTrial,
  file: ObjectFile,
  original: ObjectFile,
  { value, rendered, valuesWith }: Run,
): { path: readonly PropertyKey[]; text: string; where: string }[] {
  const keys = keysWithVariables(file.object, trial.secretVariables);
  const counterpart = counterpartOf(file, rendered);
  if (keys.length === 0 || counterpart === undefined) return [];
  return wrongFields({ ...trial, files: [file] }, [counterpart], valuesWith(value)).flatMap(
    ({ path, after, where }) => {
      const key = String(path[1]);
      const text = String(objectAt(file.object, "stringData")[key]);
      if (path[0] !== "stringData" || !keys.includes(key) || text.includes("| simple")) return [];
      // In the manifest's own YAML, Helm loses a line break between quotes, and a space after an
      // unquoted text. A site gets the value exactly as it was set, which is not a fault.
      const hasQuotes = original.quotingOf?.(jsonPointer(path)) !== undefined;
      const asRead = hasQuotes ? value.replace("\n", " ") : value.trimEnd();
      const isLost = key in objectAt(original.object, "stringData") && after === withValues(text, valuesWith(asRead));
      return isLost ? [] : [{ path, text, where }];
    },
  );
}

function guarded(text: string, names: readonly string[], guard: Guard): string {
  return text.replaceAll(/(?<!\$)\$\{([\w |]+)\}/g, (whole, inner: string) => {
    const reference = parseReference(inner);
    if (reference === null || !names.includes(reference.name)) return whole;
    return formatReference({ ...reference, encodings: [guard, ...reference.encodings] });
  });
}
