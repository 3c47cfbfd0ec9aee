import { dump } from "js-yaml";
import { plainJson } from "../plain-text.ts";

/**
 * Readers of YAML 1.1, such as kubectl, and of YAML 1.2 both get the exact values. This has a file
 * of its own, so that only `-o yaml` loads the YAML library.
 */
export function yamlLines(value: unknown): string[] {
  const json = JSON.stringify(value);
  const escaped = plainJson(json);
  // The library does not escape the marks that reorder text in a terminal. JSON is valid YAML too.
  if (escaped !== json) return [escaped];
  return dump(JSON.parse(json), { lineWidth: -1 }).replace(/\n$/, "").split("\n");
}
