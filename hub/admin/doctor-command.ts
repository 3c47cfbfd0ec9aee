import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { Command } from "commander";
import { formatError } from "../../shared/errors.ts";
import { bad, type Finding, findingLines } from "../../shared/finding.ts";
import { OUTPUT_FORMATS } from "../../shared/output/formats.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import { checkClock, checkDisk } from "../../shared/process/check-machine.ts";
import { dependencyFinding, isTried, usedDependencies } from "../../shared/texts/dependency-text.ts";
import { type HubConfig, readConfig } from "../config.ts";
import type { FleetSource } from "../repository/repository-state.ts";
import {
  checkAssignKey,
  checkCertificate,
  checkCredentials,
  checkMirror,
  checkPorts,
  checkRepository,
  checkStore,
} from "./doctor-checks.ts";
import { askForDependencies, isRunning } from "./local-hub.ts";
import { type ServerStore } from "./server-store.ts";

/** Opens the fleet repository. It may write into `folder`. */
export type OpenSource = (config: HubConfig, folder: string) => FleetSource;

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
  const isAnswering = await isRunning(config);
  const own = [
    ...machine,
    ...findings,
    ...(root === null ? [] : [checkAssignKey(config, root)]),
    ...checkCertificate(config, root, Date.now()),
    ...(await checkPorts(config, isAnswering)),
  ];
  return isAnswering ? combined(own, await freshFindingsOfHub(config, own)) : own;
}

/** These checks had their names before the hub had states for its dependencies. */
const CHECK_NAMES: Readonly<Record<string, string>> = { repository: "source", certificate: "TLS", key: "assign key" };

const POLL_SECONDS = 20;
const CHECKED_BY_POLL: ReadonlySet<string> = new Set(["source", "mirror", "root", "assign key"]);

/**
 * People run this command right after a repair, which the hub notices only at its next poll. Each
 * question starts a poll, so the hub is asked again while only the hub sees such a problem.
 */
async function freshFindingsOfHub(config: HubConfig, own: readonly Finding[]): Promise<Finding[]> {
  const failsPoll = ({ check, isOk }: Finding): boolean => !isOk && CHECKED_BY_POLL.has(check);
  for (let seconds = 0; ; seconds += 1) {
    const findings = await findingsOfHub(config);
    if (!findings.some(failsPoll) || own.some(failsPoll) || seconds === POLL_SECONDS) return findings;
    await setTimeout(1_000);
  }
}

async function findingsOfHub(config: HubConfig): Promise<Finding[]> {
  try {
    const dependencies = usedDependencies({ dependencies: await askForDependencies(config) });
    return dependencies.filter(isTried).map((each) => dependencyFinding(CHECK_NAMES[each.name] ?? each.name, each));
  } catch (error) {
    return [bad("hub", `the running hub does not tell its state: ${formatError(error)}`, "read the log of the hub")];
  }
}

/** A check passes only if this command and the running hub both find nothing wrong. */
function combined(own: readonly Finding[], ofHub: readonly Finding[]): Finding[] {
  const isReplaced = ({ check, isOk, message }: Finding): boolean =>
    ofHub.some((other) => other.check === check && !other.isOk && (isOk || other.message.startsWith(message)));
  const kept = own.filter((finding) => !isReplaced(finding));
  return [...kept, ...ofHub.filter(({ check, isOk }) => !isOk || kept.every((other) => other.check !== check))];
}
