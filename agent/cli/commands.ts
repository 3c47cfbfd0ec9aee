import type { Command } from "commander";
import { inAgentPod } from "../../shared/kubernetes/agent-deployment.ts";
import type { Log } from "../../shared/ports.ts";
import type { AgentConfig } from "../config.ts";
import { readAcceptedConfig as readConfig } from "../join/read-config.ts";
import { adoptCommand } from "./adopt.ts";
import { copyCommand } from "./copy.ts";
import { doctorCommand } from "./doctor.ts";
import { approveCommand, holdCommand, releaseCommand } from "./hold.ts";
import { installCommand } from "./install.ts";
import { onceCommand, type TemporaryAgent } from "./once.ts";
import { planCommands } from "./plan.ts";
import { rbacCommand } from "./rbac.ts";
import { statusCommand } from "./status.ts";
import { resumeCommand, suspendCommand } from "./suspend.ts";
import { uninstallCommand } from "./uninstall.ts";

/** Returns all commands except `run`. `start` starts an agent for the duration of a command. */
export function commandsOf(
  start: (config: AgentConfig, log: Log) => Promise<TemporaryAgent>,
): ((program: Command) => Command)[] {
  const dataDirOf = (file: string) => readConfig(file).dataDir;
  const commands: ((program: Command) => Command)[] = [
    installCommand,
    doctorCommand,
    uninstallCommand,
    (program) => onceCommand(program, readConfig, (config) => start(config, STDERR_LOG)),
    statusCommand,
    ...planCommands(readConfig),
    (program) => holdCommand(program, readConfig),
    (program) => releaseCommand(program, readConfig),
    (program) => approveCommand(program, readConfig),
    (program) => suspendCommand(program, dataDirOf),
    (program) => resumeCommand(program, dataDirOf),
    adoptCommand,
    (program) => rbacCommand(program, readConfig),
    copyCommand,
  ];
  return commands.map((addTo) => (program) => withPodAdvice(addTo(program)));
}

/** People type these commands on a node, but the configuration file is usually in the Pod. */
function withPodAdvice(command: Command): Command {
  if (!command.options.some(({ long, mandatory }) => long === "--config" && mandatory)) return command;
  return command.showHelpAfterError(`If the agent runs in the cluster, use:\n  ${inAgentPod(command.name())}`);
}

const printProblem = (fields: object, message: string) => {
  process.stderr.write(`skerry-agent: ${message} ${JSON.stringify(fields)}\n`);
};
const STDERR_LOG: Log = { debug() {}, info() {}, warn: printProblem, error: printProblem };
