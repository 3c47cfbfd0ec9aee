/** The hub with the killing journal: `victim-hub CONFIG`. */
import { fileURLToPath } from "node:url";
import { readConfig } from "../../hub/config.ts";
import { runWithFailover } from "../../hub/process/run-with-failover.ts";
import { stdoutLog } from "../../shared/process/stdout-log.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { endBy, killingJournal } from "./killing-journal.ts";

const config = readConfig(process.argv[2] ?? "");
const end = new AbortController();
const world = {
  journal: killingJournal(),
  log: stdoutLog("skerry-hub", config.log),
  clock: systemClock,
  random: Math.random,
  gitChild: fileURLToPath(new URL("git-child.js", import.meta.url)),
  assets: fileURLToPath(new URL("ui", import.meta.url)),
};
const ended = runWithFailover(config, world, end.signal);
endBy(() => (end.abort(), ended));
await ended;
