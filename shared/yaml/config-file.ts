import type * as z from "zod/mini";
import { readTextFile } from "../files/read-text-file.ts";
import { readYaml } from "./read-yaml.ts";

/**
 * Reads a program's configuration file. Throws `config` if the file cannot be read. Also throws the
 * errors of `readYaml`.
 */
export function readConfigFile<T>(file: string, schema: z.ZodMiniType<T>): T {
  const text = readTextFile(file, "the configuration file cannot be read", "give its path with --config");
  return readYaml(text, file, schema);
}
