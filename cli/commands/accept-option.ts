import { Option } from "commander";

export interface AcceptOption {
  accept?: string[];
}

export function acceptOption(description = "accept the harm that a refusal names"): Option {
  return new Option("--accept <name>", description).argParser((name, earlier: string[] = []) => [...earlier, name]);
}
