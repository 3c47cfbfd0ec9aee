/**
 * This file renders a chart again with other values, to learn what the chart does with its
 * variables.
 */
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatRef, isSecret, type Json, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { Values } from "./helm-values.ts";
import type { ObjectFile } from "./manifests.ts";

/** A trial is a chart with one list of values files. */
export interface ChartTrial {
  /** This is the combined text of the values files. */
  valuesText: string;
  /** Maps each declared variable to the text `${NAME}`, which Helm sees in place of a value. */
  markers: Values;
  secretVariables: readonly string[];
  /** These are the objects that Helm renders with `${NAME}` in the values. */
  files: readonly ObjectFile[];
  /** Renders the chart again, with values in place of these variables. */
  renderWith(values: Values): Promise<readonly ObjectFile[]>;
}

/** Returns null if the chart refuses these values. */
export async function renderOrNull(trial: ChartTrial, values: Values): Promise<readonly ObjectFile[] | null> {
  try {
    return await trial.renderWith(values);
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}

/** Finds the same object in the output of another run of Helm. */
export function counterpartOf(file: ObjectFile, others: readonly ObjectFile[]): ObjectFile | undefined {
  const name = formatRef(refOf(file.object));
  return others.find(({ object }) => formatRef(refOf(object)) === name);
}

/**
 * Sets a field whose parent exists. In a Secret, a key of `stringData` replaces the same key of
 * `data`.
 */
export function withField(file: ObjectFile, path: readonly PropertyKey[], value: Json): ObjectFile {
  const object = structuredClone(file.object);
  const key = String(path.at(-1));
  if (isSecret(object) && path[0] === "stringData") {
    const kept = Object.entries(objectAt(object, "data")).filter(([other]) => other !== key);
    Reflect.deleteProperty(object, "data");
    Object.assign(object, kept.length > 0 && { data: Object.fromEntries(kept) }, {
      stringData: objectAt(object, "stringData"),
    });
  }
  const parent = path.slice(0, -1).reduce<object>((inside, step) => Reflect.get(inside, step) ?? {}, object);
  Reflect.set(parent, key, value);
  return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
}
