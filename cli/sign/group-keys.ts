import type { Command } from "commander";
import { type AgeIdentity, parseAgeIdentity } from "../../shared/crypto/age-key.ts";
import { AppError } from "../../shared/errors.ts";
import { withDetails } from "../error-details.ts";
import { readText } from "./signed-files.ts";

export interface GroupKeyOption {
  groupKey?: readonly string[];
}

export function withGroupKeyOption(command: Command): Command {
  return command.option(
    "--group-key <name=file>",
    "age key of a group of the site, to encrypt it for the site; repeat the option for each group",
    (text: string, before: readonly string[] = []) => [...before, text],
  );
}

/** Reads the keys from options of the form `NAME=FILE`. */
export async function readGroupKeys(
  { groupKey = [] }: GroupKeyOption,
  resolvePath: (file: string) => string,
): Promise<ReadonlyMap<string, AgeIdentity>> {
  const keys = new Map<string, AgeIdentity>();
  for (const option of groupKey) {
    const [, group, file] = /^([^=]+)=(.+)$/.exec(option) ?? [];
    if (group === undefined || file === undefined) {
      throw new AppError("usage", `--group-key ${option} is not NAME=FILE`, {
        fix: "write --group-key north=north.key",
      });
    }
    const text = await readText(resolvePath(file));
    try {
      keys.set(group, parseAgeIdentity(text));
    } catch (cause) {
      throw withDetails(cause, { where: file });
    }
  }
  return keys;
}
