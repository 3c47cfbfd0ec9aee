/**
 * Helm sees the text `${NAME}`, which needs no quotes or escapes. A real value may need them, for
 * example if a chart writes a configuration file with `toYaml`. Helm therefore renders the chart
 * once more with a probe in place of each variable. Each encoding turns the probe into a different
 * text, and `toYaml` puts it between double quotes. The sites get that result, with
 * `${NAME | encoding}` in place of the probe.
 */
import { isUtf8 } from "node:buffer";
import { type VariableDeclaration, valueProblem } from "../../../shared/contract/documents/variable.ts";
import { differences } from "../../../shared/kubernetes/json-differences.ts";
import { isSecret, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import {
  BEGIN_BASE64,
  END_BASE64,
  type Encoding,
  encode,
  formatReference,
  type Reference,
  referencesIn,
} from "../../../shared/render/encodings.ts";
import { sampleValues } from "../../../shared/render/sample-values.ts";
import { variablesIn } from "../../../shared/render/secret-variables.ts";
import { decodeValues } from "../secrets/secret-variables.ts";
import { type ChartTrial, counterpartOf, renderOrNull, withField } from "./chart-trial.ts";
import { differentMeaning } from "./embedded-text.ts";
import { hasVariable, withValues } from "./helm-values.ts";
import type { ObjectFile } from "./manifests.ts";

type Variables = Readonly<Record<string, VariableDeclaration>>;

/** None of these characters breaks a template that inserts the value without any escapes. */
const PROBE = "<\t\u00AD\u{1F600}";
const FOUND_PROBE = /ProbeOfTheVariable(\d+)Begins(.*?)AndEnds/gs;
const OF_CHARTS: readonly Encoding[] = ["json", "rawJson", "yaml", "goString", "urlquery"];

/**
 * Maps what up to three consecutive encodings make of the probe to the shortest list of encodings
 * with that result.
 */
function encodingsByResult(): Map<string, readonly Encoding[]> {
  const found = new Map<string, readonly Encoding[]>([[PROBE, []]]);
  for (const [text, encodings] of found) {
    for (const next of encodings.length < 3 ? OF_CHARTS : []) {
      const result = encode(text, [next]);
      if (!found.has(result)) found.set(result, [...encodings, next]);
    }
  }
  return found;
}

/** Returns the trial's files in order. A text changes only if it was wrong for an allowed value. */
export async function withEncodings(trial: ChartTrial, variables: Variables): Promise<readonly ObjectFile[]> {
  const isText = ({ name }: Reference): boolean =>
    Object.hasOwn(variables, name) && (variables[name]?.type ?? "string") === "string";
  const used = referencesIn(trial.valuesText).filter(isText);
  const references = [...new Map(used.map((reference) => [formatReference(reference), reference])).values()];
  const probed = await renderWithProbes(trial, references);
  if (probed === null) return trial.files;
  const known = encodingsByResult();
  const withReferences = (text: string): string =>
    withBase64Sections(text).replaceAll(FOUND_PROBE, (whole, index: string, result: string) => {
      const [reference, added] = [references[Number(index)], known.get(result)];
      if (reference === undefined || added === undefined) return whole;
      const { name, encodings } = reference;
      return formatReference({
        name,
        encodings: needsNoEscapes(variables[name]) ? encodings : [...encodings, ...added],
      });
    });
  return trial.files.map((file) => {
    const [before, after] = [file, counterpartOf(file, probed) ?? file].map((each) => decodeValues(each, () => true));
    return differences(before?.object, after?.object).reduce((changed, { path, before: original, after: result }) => {
      if (typeof original !== "string" || typeof result !== "string") return changed;
      const text = withReferences(result);
      // The chart has computed something else from a probe. Later checks deal with that.
      if (/ProbeOfTheVariable/i.test(text)) return changed;
      const names = Object.keys(variables).filter((name) => hasVariable(text, name));
      // A site finds no variable in base64. Only values with a secret variable are decoded later.
      const isInBase64 = isSecret(file.object) && String(path[1]) in objectAt(file.object, "data");
      const isHidden = isInBase64 && names.length > 0 && variablesIn(text, trial.secretVariables).length === 0;
      const isWrong = (name: string): boolean =>
        trickyValues(variables[name] ?? {}).some((value) => {
          const values = new Map([...trial.markers, [name, value]]);
          return differentMeaning([withValues(original, values), withValues(text, values)]) !== null;
        });
      return isHidden || (text !== original && names.some(isWrong)) ? withField(changed, path, text) : changed;
    }, file);
  });
}

/** If the chart refuses a probe, as its schema may, the other variables are still tried. */
async function renderWithProbes(
  trial: ChartTrial,
  references: readonly Reference[],
): Promise<readonly ObjectFile[] | null> {
  const probes = references.map((reference, index): [string, string] => [
    formatReference(reference),
    `ProbeOfTheVariable${index}Begins${PROBE}AndEnds`,
  ]);
  let files = probes.length === 0 ? null : await renderOrNull(trial, new Map(probes));
  if (files !== null || probes.length === 1) return files;
  const accepted: [string, string][] = [];
  for (const probe of probes) {
    const more = await renderOrNull(trial, new Map([...accepted, probe]));
    if (more !== null) accepted.push(probe);
    files = more ?? files;
  }
  return files;
}

/** Decodes base64 that contains a probe, such as `auth` in a registry's Secret. */
function withBase64Sections(text: string): string {
  return text.replaceAll(/[A-Za-z0-9+/]{40,}={0,2}/g, (encoded) => {
    const bytes = Buffer.from(encoded, "base64");
    if (!isUtf8(bytes) || bytes.toString("base64") !== encoded) return encoded;
    const inner = withBase64Sections(bytes.toString());
    return inner.search(FOUND_PROBE) === -1 ? encoded : `${BEGIN_BASE64}${inner}${END_BASE64}`;
  });
}

/**
 * A label value needs at most quotes, so agents of all versions can insert it without an encoding.
 */
function needsNoEscapes(variable: VariableDeclaration | undefined): boolean {
  return variable?.label !== undefined && isLabelValue(String(variable.default ?? "a"));
}

function isLabelValue(text: string): boolean {
  return /^(?:[A-Za-z0-9](?:[\w.-]*[A-Za-z0-9])?)?$/.test(text);
}

/** Returns the sample values, and the allowed values that may need quotes or escapes. */
function trickyValues(variable: VariableDeclaration): string[] {
  const samples = sampleValues(variable).map(String);
  const [sample = "a"] = samples;
  const special = [..."\"\\!#$%&'()*+,-./:;<=>?@[]^`{|}~ \t\n", " #", ": "].flatMap((part) => [
    `${sample}${part}`,
    `${part}${sample}`,
    `${sample}${part}${sample}`,
  ]);
  const others = [...special, "123", "0123", "1.5", "1e3", "no", "NO", "true", "null", sample.replaceAll(/./g, "1")];
  const isAllowed = (value: string): boolean =>
    valueProblem(variable, value) === null && (variable.label === undefined || isLabelValue(value));
  return [...samples, ...others.filter(isAllowed)];
}
