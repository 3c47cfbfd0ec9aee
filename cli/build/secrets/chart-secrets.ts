import type { AppError } from "../../../shared/errors.ts";
import { withDetails } from "../../error-details.ts";
import { type ChartTrial, checkChartVariables } from "../content/helm-variables.ts";
import type { ObjectFile } from "../content/manifests.ts";
import { decodeValues } from "./secret-variables.ts";

/** Long enough for most charts. Its characters show whether a chart escapes or converts it. */
const SAMPLE = "Any-password/with+32_characters1";
const FIX = "give the chart a Secret of your own that has the variable, often as existingSecret";

/**
 * A chart may pass a secret variable on, and encode it for a Secret. So this compares as for other
 * variables, with the values of Secrets decoded.
 */
export async function checkChartSecrets(
  trials: readonly ChartTrial[],
  names: readonly string[],
  where: (pointer: string) => string,
): Promise<{ faults: AppError[]; warnings: string[] }> {
  const decoded = (files: readonly ObjectFile[]): ObjectFile[] => files.map((file) => decodeValues(file, () => true));
  const { faults, warnings } = await checkChartVariables(
    trials.map((trial) => ({
      ...trial,
      files: decoded(trial.files),
      renderWith: async (values) => decoded(await trial.renderWith(values)),
    })),
    Object.fromEntries(names.map((name) => [name, { enum: [SAMPLE] }])),
    () => where("/secretVariables"),
  );
  return {
    faults: faults.map((fault) => withDetails(fault, { fix: FIX })),
    // The agent restarts the Pods that read a changed Secret.
    warnings: warnings.filter((warning) => !warning.includes("this checksum does not change")),
  };
}
