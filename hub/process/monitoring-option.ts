import { InvalidArgumentError, Option, type OptionValues } from "commander";
import type { HubConfig } from "../config.ts";

/** With this option, a manifest can rely on the port of its probes, whatever `hub.yaml` says. */
export const monitoringOption = {
  option: new Option("--monitoring-port <port>", "serve probes and metrics on this port of all addresses").argParser(
    parsePort,
  ),
  apply: (config: HubConfig, { monitoringPort: port }: OptionValues): HubConfig =>
    typeof port === "number" ? { ...config, monitoring: { host: "::", port } } : config,
};

function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError("It must be a number from 0 to 65535.");
}
