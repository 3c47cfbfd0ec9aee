import { Option } from "commander";

export function configOption(): Option {
  return new Option("--config <file>", "configuration file of the agent (YAML)").makeOptionMandatory();
}
