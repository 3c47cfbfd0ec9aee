import { type Command, Option } from "commander";
import { parseDuration } from "../../shared/contract/documents/parse-duration.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import type { AgentConfig } from "../config.ts";
import { fetchStatus, requestPull } from "../status/client.ts";
import { hasFailed, isAtRest, isCurrentWithHub, type Status } from "../status/status.ts";
import { statusText } from "../status/text.ts";
import { configOption } from "./options.ts";

interface Options extends OutputOption {
  config: string;
  within: number;
}

/** An agent that runs only during one command. */
export interface TemporaryAgent {
  status(): Status;
  stop(): Promise<void>;
}

const POLL_MS = 500;
/**
 * An update starts shortly after its source was read, so the site must be idle for this many polls.
 */
const POLLS_AT_REST = 3;

/**
 * `skerry-agent once` makes the running agent check its sources, or starts an agent for the
 * duration of the command. The exit code is 0 if the site has its desired state, 1 if something
 * failed, and 3 after a timeout.
 */
export function onceCommand(
  program: Command,
  readConfig: (file: string) => AgentConfig,
  start: (config: AgentConfig) => Promise<TemporaryAgent>,
): Command {
  const within = new Option("--timeout, --within <time>", "stop waiting after this time").argParser(parseDuration);
  return program
    .command("once")
    .description("check the sources now, and wait until the site has its desired state")
    .addOption(configOption())
    .addOption(within.default(900_000, "15m"))
    .addOption(outputOption())
    .action(async (options: Options) => {
      const config = readConfig(options.config);
      const startedAt = Date.now();
      const agent = (await requestPull(config.dataDir)) ? null : await start(config);
      try {
        const poll = async () => agent?.status() ?? (await fetchStatus(config.dataDir));
        const { code, status } = await waitUntilDone(poll, startedAt, options.within);
        if (status !== null) await printAnswer(options, status, () => [statusText(status).trimEnd()]);
        process.exitCode = code;
      } finally {
        await agent?.stop();
      }
    });
}

async function waitUntilDone(
  poll: () => Promise<Status | null>,
  startedAt: number,
  withinMs: number,
): Promise<{ code: number; status: Status | null }> {
  // Timestamps are cut to whole seconds, so the comparison allows one more second.
  const isNew = (time: string | null) => time !== null && Date.parse(time) + 1_000 > startedAt;
  const end = performance.now() + withinMs;
  let pollsAtRest = 0;
  for (;;) {
    const status = await poll();
    const isRead = status !== null && isNew(status.sourcedAt);
    if (isRead && hasFailed(status)) return { code: 1, status };
    pollsAtRest = isRead && isAtRest(status) ? pollsAtRest + 1 : 0;
    const isDone = pollsAtRest >= POLLS_AT_REST;
    if (isDone && (status === null || isCurrentWithHub(status, startedAt))) return { code: 0, status };
    // It is not a failure if the hub does not answer, because a site can work offline.
    if (performance.now() >= end) return { code: isDone ? 0 : 3, status };
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
