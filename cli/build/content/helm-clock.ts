/** A chart that reads the current time may render different text in each minute of a build. */
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { differences } from "../../../shared/kubernetes/json-differences.ts";
import { variablesIn } from "../../../shared/render/secret-variables.ts";
import { decodeValues } from "../secrets/secret-variables.ts";
import { type ChartTrial, counterpartOf, withField } from "./chart-trial.ts";
import type { Values } from "./helm-values.ts";
import type { ObjectFile } from "./manifests.ts";

/**
 * After each run with values, Helm runs once more without them. Any text that then differs from the
 * first run depends on the time, and is reset to its first value. A text that contains both the
 * time and a variable cannot be checked in this way, so it is passed to `refuse`.
 */
export function withSteadyClock(trial: ChartTrial, refuse: (error: AppError) => void): ChartTrial {
  const decoded = (file: ObjectFile | undefined) => file && decodeValues(file, () => true).object;
  const renderWith = async (values: Values): Promise<ObjectFile[]> => {
    const [rendered, later] = [await trial.renderWith(values), await trial.renderWith(new Map())];
    return rendered.map((file) => {
      const changes = differences(decoded(counterpartOf(file, trial.files)), decoded(counterpartOf(file, later)));
      return changes.reduce((steady, { path, before, after }) => {
        if (before === undefined || after === undefined) return steady;
        if (variablesIn(before, [...trial.markers.keys()]).length > 0) {
          const message = "this text has a variable and the current time, and the time changed during the build";
          const fix = "build again, or set the time in the values";
          refuse(new AppError("unsupported", message, { where: file.where(jsonPointer(path)), fix }));
        }
        return withField(steady, path, before);
      }, file);
    });
  };
  return { ...trial, renderWith };
}
