import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readConfig } from "../../agent/config.ts";
import { runAgent } from "../../agent/main.ts";
import type { Agent } from "../../agent/process/agent.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { formatAgeIdentity } from "../../shared/crypto/age-key.ts";
import { ed25519FromSeed, formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { type Clock, noJournal } from "../../shared/ports.ts";
import { layCable } from "../lab/demo/cut.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { seeded } from "../support/clock.ts";
import { boxOf, line, siteDocument } from "../support/fleet.ts";
import { GIT_CHILD } from "../support/git-child.ts";
import { quiet } from "../support/quiet-log.ts";

/** A real agent that runs in this process. */
export interface SiteAgent {
  id: string;
  record: SiteRecord;
  start(): Promise<void>;
  stop(): Promise<void>;
  setLink(isUp: boolean): void;
}

/** What all agents of a fleet share. */
export interface Place {
  dir: string;
  clock: Clock;
  hubPort: number;
  mirrorPort: number;
  rootDigest: string;
  undo: Undo;
}

export async function siteAgent(
  number: number,
  record: Partial<SiteRecord>,
  { server, token, caFile }: { server: string; token: string; caFile?: string },
  place: Place,
): Promise<SiteAgent> {
  const { clock, undo } = place;
  const [id, key] = [`s-${number}`, ed25519FromSeed(new Uint8Array(32).fill(100 + number))];
  const dir = join(place.dir, id);
  const [toHub, toMirror] = [await layCable(() => place.hubPort), await layCable(() => place.mirrorPort)];
  for (const cable of [toHub, toMirror]) undo.add(() => cable.stop());
  mkdirSync(join(dir, "data"), { recursive: true });
  const files = {
    "data/report.key": formatEd25519(key, id),
    "data/box.key": formatAgeIdentity(boxOf(id)),
    token,
    "agent.yaml": `fleet: shops
site: ${id}
dataDir: data
root: { digest: ${place.rootDigest} }
sources: [{ mirror: "http://127.0.0.1:${toMirror.port}" }]
poll: 1m
hub: { url: "mqtt://127.0.0.1:${toHub.port}" }
kube: ${JSON.stringify({ server, tokenFile: "token", caFile })}
reconnect: { within: 0s, atMost: 20s }
page: none
`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text, { mode: 0o600 });
  const world = { journal: noJournal, clock, random: seeded(number), gitChild: GIT_CHILD, log: quiet };
  let agent: Agent | undefined;
  const site: SiteAgent = {
    id,
    record: siteDocument({ id, number: 0, reportKeys: [line(key)], ...record }),
    start: async () => {
      agent ??= await runAgent(readConfig(join(dir, "agent.yaml")), { ...world, kernelSaysSynced: async () => true });
    },
    stop: async () => {
      await agent?.stop();
      agent = undefined;
    },
    setLink: (isUp) => {
      for (const cable of [toHub, toMirror]) cable[isUp ? "mend" : "cut"]();
    },
  };
  undo.add(() => site.stop());
  return site;
}
