import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { readConfig as readAgentConfig } from "../../agent/config.ts";
import { runAgent } from "../../agent/main.ts";
import { readConfig as readHubConfig } from "../../hub/config.ts";
import { runWithFailover } from "../../hub/process/run-with-failover.ts";
import { formatError } from "../../shared/errors.ts";
import { type Log, noJournal } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { quiet } from "../support/quiet-log.ts";
import type { Victim } from "./victims.ts";

/** Runs a program inside of this process. `bundled`: the folder of the bundled programs. */
export function runInProcess(program: "agent" | "hub", config: string, logFile: string, bundled: string): Victim {
  const world = {
    journal: noJournal,
    log: logTo(logFile),
    clock: systemClock,
    random: Math.random,
    gitChild: join(bundled, "git-child.js"),
    kernelSaysSynced: async () => false,
    assets: join(bundled, "ui"),
  };
  const { promise: ended, resolve } = Promise.withResolvers<string>();
  const began =
    program === "agent" ? runAgent(readAgentConfig(config), world) : hubOf(readHubConfig(config), world, resolve);
  began.catch((error: unknown) => resolve(formatError(error)));
  return {
    ended,
    send: () => {},
    stop: async () => {
      await began
        .then((running) => running.stop())
        .then(
          () => resolve("0"),
          (error: unknown) => resolve(formatError(error)),
        );
      return ended;
    },
  };
}

async function hubOf(
  config: Parameters<typeof runWithFailover>[0],
  world: Parameters<typeof runWithFailover>[1],
  onEnd: (how: string) => void,
): Promise<{ stop(): Promise<void> }> {
  const end = new AbortController();
  const ended = runWithFailover(config, world, end.signal);
  ended.catch((error: unknown) => onEnd(formatError(error)));
  return { stop: () => (end.abort(), ended) };
}

function logTo(file: string): Log {
  const line = (level: string) => (fields: object, words: string) =>
    appendFileSync(file, `${JSON.stringify({ level, time: new Date().toISOString(), ...fields, msg: words })}\n`);
  return { ...quiet, info: line("info"), warn: line("warn"), error: line("error") };
}
