import { stringify } from "yaml";
import { plainText } from "../../shared/plain-text.ts";

/** This has a file of its own, so that only `-o yaml` loads the YAML library. */
export function yamlLines(value: unknown): string[] {
  return stringify(value, { lineWidth: 0, aliasDuplicateObjects: false }).trimEnd().split("\n").map(plainText);
}
