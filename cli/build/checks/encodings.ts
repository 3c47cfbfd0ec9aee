import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { leafValues } from "../../../shared/kubernetes/sops-secret.ts";
import { BEGIN_BASE64, formatReference, referencesIn } from "../../../shared/render/encodings.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";

/**
 * The encodings `json` and `yaml` write escapes, which only work between double quotes. Objects
 * from a chart are not checked, because Helm has written their quotes.
 */
export function missingQuoteErrors(files: readonly ObjectFile[], declared: readonly string[]): AppError[] {
  const manifests = declared.length === 0 ? [] : files.filter(({ release }) => release === undefined);
  return manifests.flatMap((file) =>
    leafValues(file.object).flatMap(([path, text]) => {
      if (typeof text !== "string") return [];
      const found = referencesIn(text).find(
        ({ name, encodings, index }) =>
          declared.includes(name) &&
          /^(?:json|yaml)$/.test(encodings.at(-1) ?? "") &&
          !endsInQuotes(text.slice(0, index)),
      );
      if (found === undefined) return [];
      const reference = formatReference(found);
      const fix = `write "${reference}" inside the text, with both quotes on the same line; a field of the object itself needs no encoding`;
      const where = locationIn(file, jsonPointer(path));
      return [new AppError("variable", `${reference} must stand between double quotes`, { where, fix })];
    }),
  );
}

function endsInQuotes(text: string): boolean {
  const line = text.slice(Math.max(text.lastIndexOf("\n"), text.lastIndexOf(BEGIN_BASE64), 0));
  return line.replaceAll(/\\.|[^"]/gs, "").length % 2 === 1;
}
