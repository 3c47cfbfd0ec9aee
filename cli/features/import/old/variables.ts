/**
 * While the import works, each variable has a stand-in in place of its value. A stand-in is a word
 * that passes through YAML, kustomize and Helm unchanged, so no tool ever gets a decrypted value.
 */
import { AppError } from "../../../../shared/errors.ts";
import type { Json } from "../../../../shared/kubernetes/kube-object.ts";
import type { SecretSource } from "../../sops/secret-sources.ts";
import type { Variable } from "../application.ts";
import { mapTexts } from "../json-leaves.ts";

type NewVariable = Omit<Variable, "standIn">;

/** Some charts refuse a shorter password, and a longer stand-in would not fit into a name. */
const STAND_IN_LENGTH = 32;
/** The base64 form of any text with a stand-in contains this, because of the padding with `x`. */
export const STAND_IN_IN_BASE64: string = btoa("x".repeat(15));

export class Variables {
  /** Holds the names of `--public` that no variable has had yet. */
  readonly unusedNames: Set<string>;
  readonly #all: Variable[] = [];
  readonly #byContent = new Map<string, Variable>();
  readonly #publicValues: ReadonlyMap<string, string | undefined>;
  readonly #decrypt: (source: SecretSource) => Promise<string>;

  constructor(
    publicValues: ReadonlyMap<string, string | undefined>,
    decrypt: (source: SecretSource) => Promise<string>,
  ) {
    this.#publicValues = publicValues;
    this.#decrypt = decrypt;
    this.unusedNames = new Set(publicValues.keys());
  }

  add({ name: title, file, line, isSecret, value, source, ciphertext }: NewVariable): Variable {
    const name = variableNameOf(title);
    const key = JSON.stringify([name, isSecret, value, source]);
    const standIn = `zq${this.#all.length}standin`.padEnd(STAND_IN_LENGTH, "x");
    const variable = this.#byContent.get(key) ?? { name, file, line, isSecret, value, source, ciphertext, standIn };
    if (variable.standIn === standIn) this.#all.push(variable);
    this.#byContent.set(key, variable);
    return variable;
  }

  /** Adds a variable that is a plain one if `--public` names it. */
  async addUnlessPublic(variable: NewVariable): Promise<Variable> {
    const name = variableNameOf(variable.name);
    if (!this.#publicValues.has(name)) return this.add(variable);
    this.unusedNames.delete(name);
    const value =
      this.#publicValues.get(name) ?? (variable.source ? await this.#decrypt(variable.source) : variable.value);
    return this.add({ ...variable, isSecret: false, value, source: undefined });
  }

  hasSeveralValues(name: string): boolean {
    return this.#all.filter((each) => each.name === name).length > 1;
  }

  /** Decrypts in memory. The error is returned, because an import also works without the key. */
  async plaintextOf({ source, value }: Variable): Promise<string | AppError | undefined> {
    if (source === undefined) return value;
    return this.#decrypt(source).catch((error: unknown) => {
      if (error instanceof AppError) return error;
      throw error;
    });
  }

  /** Also finds a stand-in that a chart has shortened, or written in capitals. */
  usedIn(value: unknown): Variable[] {
    const numbers = new Set(JSON.stringify(value ?? null).match(/(?<=zq)\d+(?=standin)/gi));
    return [...numbers].flatMap((number) => this.#all[Number(number)] ?? []);
  }

  /** Writes each stand-in as `${NAME}`, for people. */
  named<T extends Json>(json: T): T {
    return this.resolve(json, ({ name }) => `\${${name}}`);
  }

  /** Inserts the values that are known. As in Flux, a number that stands alone is not a string. */
  resolve<T extends Json>(json: T, valueOf = (variable: Variable): string | undefined => variable.value): T {
    return mapTexts(json, (text) =>
      this.usedIn(text).reduce<Json>((result, variable) => {
        const value = valueOf(variable);
        if (value === undefined) return result;
        return text === variable.standIn ? typed(value) : String(result).replaceAll(variable.standIn, () => value);
      }, text),
    );
  }
}

export function typed(text: string): string | number | boolean {
  if (text === "true" || text === "false") return text === "true";
  return /^(?:0|-?[1-9]\d{0,14})$/.test(text) ? Number(text) : text;
}

/** The end of a long name is kept, because that part tells the values of one Secret apart. */
export function variableNameOf(text: string): string {
  const name = text.toUpperCase().replaceAll(/[^A-Z0-9_]+/g, "_");
  return name.slice(-58).replace(/^(?![A-Z])_*/, "V_");
}
