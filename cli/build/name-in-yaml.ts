import { stringify } from "yaml";

/** Quotes a name that YAML 1.1 or 1.2 would not read as a string, such as `2048` or `no`. */
export function nameInYaml(name: string): string {
  return stringify(name, { compat: "yaml-1.1" }).trimEnd();
}
