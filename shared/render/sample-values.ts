import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { type VariableDeclaration, valueProblem } from "../contract/documents/variable.ts";
import type { Value } from "./variable-values.ts";

/** The characters of sample texts, in the order of preference. */
const CHARACTERS = [
  ..."a0A1-._",
  ..."bcdefghijklmnopqrstuvwxyz",
  ..."BCDEFGHIJKLMNOPQRSTUVWXYZ",
  ..."23456789 /:@,+=%#~!?*&;()[]{}|<>\"'`^$\\",
];

/**
 * Returns values for test renderings of an unsigned bundle: the default, all values of an enum,
 * both ends of a range, both booleans, or a text that matches the pattern. The list is empty if no
 * allowed value was found.
 */
export function sampleValues(variable: VariableDeclaration): Value[] {
  const { type = "string", default: defaultValue, enum: enumValues, min, max, pattern } = variable;
  const limits = [min, max].flatMap((end) => (end === undefined ? [] : [end, Math.ceil(end), Math.floor(end)]));
  const generated: readonly Value[] =
    type === "boolean"
      ? [false, true]
      : type !== "string"
        ? [...limits, 0]
        : [pattern === undefined ? "a" : sampleText(pattern)];
  const all = enumValues ?? (defaultValue === undefined || type !== "string" ? generated : []);
  const candidates = new Set(defaultValue === undefined ? all : [defaultValue, ...all]);
  return [...candidates].filter((value) => valueProblem(variable, value) === null);
}

/** Gives each variable a default, if an allowed value is found. */
export function withSampleDefaults(
  variables: BundleManifest["variables"] = {},
): NonNullable<BundleManifest["variables"]> {
  return Object.fromEntries(
    Object.entries(variables).map(([name, variable]) => {
      const [first] = sampleValues(variable);
      return [name, first === undefined ? variable : { ...variable, default: first }];
    }),
  );
}

/**
 * Builds a short text that probably matches the pattern, by taking the first alternative of each
 * group and class.
 */
function sampleText(pattern: string): string {
  let rest = pattern.slice(1, -1);
  const sequence = (): string => {
    let text = "";
    while (rest !== "" && !/^[|)]/.test(rest)) {
      const part = atom();
      const [whole, from] = /^(?:[?*+]|\{(\d+)(?:,\d*)?\})/.exec(rest) ?? [""];
      rest = rest.slice(whole.length);
      text += part.repeat(from === undefined || from === "0" ? 1 : Number(from));
    }
    return text;
  };
  const atom = (): string => {
    if (rest.startsWith("(")) {
      rest = rest.slice(rest.startsWith("(?:") ? 3 : 1);
      const first = sequence();
      while (rest.startsWith("|")) {
        rest = rest.slice(1);
        sequence();
      }
      rest = rest.slice(1);
      return first;
    }
    const [one = ""] = /^(?:\[(?:\\.|[^\]])*\]|\\.|[^])/.exec(rest) ?? [];
    rest = rest.slice(one.length);
    const test = new RegExp(`^${one}$`, "u");
    return CHARACTERS.find((char) => test.test(char)) ?? "";
  };
  return sequence();
}
