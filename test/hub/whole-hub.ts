import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { HubConfig } from "../../hub/config.ts";
import { type RunningHub, runHub } from "../../hub/process/run-hub.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { type Clock, noJournal } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import type { GitServer } from "../lab/git/server.ts";
import { keys, signedRoot } from "../support/fleet.ts";
import { GIT_CHILD } from "../support/git-child.ts";
import { quiet } from "../support/quiet-log.ts";

/** Writes the assign key to `dir`, and returns the settings of a hub that follows `fleet.git`. */
export function configureHub(dir: string, git: Pick<GitServer, "url">): HubConfig {
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign));
  return {
    fleet: "shops",
    dataDir: join(dir, "hub"),
    root: { digest: sha256Hex(signedRoot().body) },
    repository: { git: `${git.url}/fleet.git` },
    poll: "1s",
    assignKey: join(dir, "assign"),
    mqtt: { host: "127.0.0.1", port: 0 },
    http: { host: "127.0.0.1", port: 0 },
    login: { required: false },
    lease: "15s",
    assignmentsExpire: "30d",
    log: "error",
  };
}

/** Starts all parts of a hub in this process. Its web page is empty, and is written to `dir`. */
export async function startWholeHub(dir: string, config: HubConfig, clock: Clock = systemClock): Promise<RunningHub> {
  const assets = join(dir, "ui");
  mkdirSync(assets, { recursive: true });
  for (const file of ["app.js", "app.css"]) writeFileSync(join(assets, file), "");
  const environment = { journal: noJournal, log: quiet, clock, random: Math.random, gitChild: GIT_CHILD, assets };
  const hub = await runHub(config, environment, new AbortController().signal);
  if (hub === null) throw new Error("the hub did not start");
  return hub;
}
