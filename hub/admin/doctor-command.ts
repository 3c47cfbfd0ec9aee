import { mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { type Finding, findingLines } from "../../shared/finding.ts";
import { checkHub } from "../../shared/http/check-server.ts";
import { connectorOf } from "../../shared/http/connect.ts";
import { OUTPUT_FORMATS } from "../../shared/output/formats.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import { checkClock, checkDisk } from "../../shared/process/check-machine.ts";
import type { Source } from "../../shared/source/source.ts";
import { type HubConfig, plainPorts, readConfig } from "../config.ts";
import {
  certificateFile,
  checkAssignKey,
  checkCertificate,
  checkCredentials,
  checkMirror,
  checkPorts,
  checkRepository,
  checkStore,
} from "./doctor-checks.ts";
import { type ServerStore } from "./server-store.ts";

/** Opens the fleet repository. It may write into `folder`. */
export type OpenSource = (config: HubConfig, folder: string) => Source;

/** Adds `skerry-hub doctor`, which exits with 0 if all checks pass, and with 1 otherwise. */
export function doctorCommand(program: Command, server: ServerStore, openSource: OpenSource): Command {
  // Released hubs print the usual text for an unknown format, so scripts may pass `-o text`.
  const output = outputOption().argParser((text) => OUTPUT_FORMATS.find((format) => format === text) ?? "wide");
  return program
    .command("doctor")
    .description("check what the hub needs, and say what to do; the hub may be running")
    .option("--config <file>", "the configuration file (YAML)", "hub.yaml")
    .addOption(output)
    .action(async (options: OutputOption & { config: string }) => {
      const hub = readConfig(options.config);
      // A temporary folder is used, because a running hub may be writing to its data folder.
      const folder = mkdtempSync(join(tmpdir(), "skerry-doctor-"));
      const findings = await examine(hub, server, openSource, folder).finally(() =>
        rmSync(folder, { recursive: true, force: true }),
      );
      await printAnswer(options, findings, () => findingLines(findings));
      process.exitCode = findings.every(({ isOk }) => isOk) ? 0 : 1;
    });
}

async function examine(
  config: HubConfig,
  server: ServerStore,
  openSource: OpenSource,
  folder: string,
): Promise<Finding[]> {
  const machine = [
    await checkClock(),
    checkDisk(config.dataDir, "start the hub, which makes the folder, or correct `dataDir`"),
    checkCredentials(config),
    await checkStore(config, server, folder),
    ...(await checkMirror(config)),
  ];
  const source = openSource(config, join(folder, "git"));
  const { findings, root } = await checkRepository(source, config).finally(() => source.close());
  return [
    ...machine,
    ...findings,
    ...(root === null ? [] : [checkAssignKey(config, root)]),
    ...checkCertificate(config, root, Date.now()),
    ...(await checkPorts(config, await isRunning(config))),
  ];
}

/** Whether a hub with this configuration answers on this machine. */
export async function isRunning(config: HubConfig): Promise<boolean> {
  const plain = plainPorts(config).http;
  const { host = "", port } = plain ?? config.tls?.https ?? {};
  const local = host === "0.0.0.0" || host === "::" ? "127.0.0.1" : host;
  const url = `${plain ? "http" : "https"}://${local.includes(":") ? `[${local}]` : local}:${port}`;
  const pins = plain ? "" : await readFile(certificateFile(config), "utf8").catch(() => "");
  const findings = await checkHub({ url, pins, path: "/livez", answer: "ok" }, connectorOf({}));
  return findings.every(({ isOk }) => isOk);
}
