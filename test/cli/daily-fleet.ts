import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Terminal } from "../../cli/output/table.ts";
import { runSkerry } from "../../cli/program.ts";
import { Sessions } from "../../hub/people/sessions.ts";
import { notice } from "../../hub/store/notice.ts";
import type { Person } from "../../hub/store/store.ts";
import { dependencyStates } from "../../hub/views/dependencies/dependency-states.ts";
import { formatTimestamp, shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import type { SiteObjects } from "../../shared/contract/messages/site-objects.ts";
import { HubLab } from "../hub/engine/hub-lab.ts";
import { siteJoins } from "../hub/http/joins.ts";
import { startApi } from "../hub/http/start-api.ts";
import { trustedRoot } from "../support/fleet.ts";
import { quiet } from "../support/quiet-log.ts";

const TOKEN = "a-long-random-word";
const ADA = { name: "Ada", email: "ada@example.com" };

export interface DailyFleet {
  lab: HubLab;
  url: string;
  folder: string;
  /** Runs the operator's command. */
  skerry(...args: string[]): Promise<{ code: number; out: string[]; err: string[] }>;
  /** The person gives this reply to each question. The questions are in `err`. */
  skerryInTerminal(reply: string, ...args: string[]): ReturnType<DailyFleet["skerry"]>;
  end(): Promise<void>;
}

/**
 * A hub with its real engine, store and API, and five shops. Version 1.0.0 of `pos` runs in all of
 * them. Since then, Ada has committed 1.1.0: s-1 and s-3 run it, s-2 failed with it, s-4 is offline,
 * and s-5 waits for its wave.
 */
export async function dailyFleet(terminal?: Terminal): Promise<DailyFleet> {
  const lab = new HubLab();
  const now = lab.clock.now();
  const well = { failure: null, isLeaseValid: true, hasMessages: true, lacks: [], free: null };
  const repository = { failure: null, result: null, read: { commit: "7d2e5b400", at: now + 3_620_000 } };
  const trust = { fleet: "shops", root: trustedRoot(), failure: null, assignKey: lab.assignKey.public.spki };
  lab.dependencies = dependencyStates({ database: well, repository, broker: well, mirror: well, trust }, now);
  const shops = { "s-2": "north", "s-3": "north", "s-4": "south", "s-5": "south" };
  lab.addSite("s-1", { ring: "lab", region: "north" });
  for (const [id, region] of Object.entries(shops)) lab.addSite(id, { ring: "shop", region });
  lab.publish(1);
  await lab.start();
  for (const site of lab.sites.values()) await site.hello();
  lab.site("s-2").answerTo = ({ id, what }) => ({
    id,
    boot: "2".padStart(16, "0"),
    ...(what === "objects" && { objects: OBJECTS }),
  });
  deploy(lab, "1.0.0", "1f0c9a7", "  - { name: all }");
  await lab.pass(20);
  lab.clock.advance(3_600_000);
  lab.publish(2);
  lab.site("s-2").sick.add("1.1.0");
  const dark = lab.site("s-4");
  await dark.say("presence", { online: false, boot: dark.boot });
  dark.dark = true;
  deploy(lab, "1.1.0", "7d2e5b4");
  await lab.pass(40);
  await lab.site("s-2").event({
    number: 1,
    at: formatTimestamp(lab.clock.now()),
    kind: "failed",
    bundle: "pos",
    digest: shortenDigest(lab.run("pos-2").run.target.digest),
    code: "unhealthy",
    words: "CrashLoopBackOff: container till exited with code 3, in apps/v1 Deployment shop/till",
  });
  await lab.settle();
  return { lab, ...(await operator(lab, terminal)) };
}

const OBJECTS: SiteObjects = [
  {
    bundle: "pos",
    total: 2,
    healthy: 2,
    drifted: 1,
    objects: [
      {
        object: "apps/v1 Deployment shop/till",
        drift: "someone changed it, and the agent is undoing that",
        pods: { total: 1, first: [{ name: "till-7f6b-q8mzt", phase: "Running", ready: [1, 1], restarts: 2 }] },
      },
      { object: "v1 Service shop/till" },
    ],
  },
];

const WAVES = `  - { name: lab, sites: { ring: lab }, soak: 8s }
  - { name: north, sites: { region: north }, soak: 10m, success: 50% }
  - { name: rest }`;

const rollout = (version: string, waves: string) => `kind: Rollout/v1
bundle: pos
version: ${version}
sites: {}
waves:
${waves}
site: { deadline: 60s, offlineAfter: 30s, reportEvery: 5s }
failure: { over: 50%, minSample: 5 }
`;

/** Ada commits the rollout file. */
export function deploy(lab: HubLab, version: string, commit: string, waves = WAVES): void {
  lab.repository.changed.set("rollouts/pos.yaml", { commit: commit.padEnd(40, "0"), ...ADA });
  lab.deploy(rollout(version, waves));
}

async function addPeople(lab: HubLab): Promise<void> {
  const people: Partial<Person>[] = [
    { name: "cyd", roles: ["viewer"] },
    { name: "eve", roles: ["operator", "approver"], bundles: ["pos*"], sites: { region: "south" } },
    { name: "kim", roles: ["admin"] },
  ];
  for (const [index, { name = "", roles = [], ...limits }] of people.entries()) {
    const person = { name, roles, ...limits, hash: String(index).repeat(64), emails: [], createdAt: 0 };
    await lab.store.createToken(person, notice(lab.clock.now() - 86_400_000, "run", `token created for ${name}`));
  }
}

/** The API of the hub, and `skerry` in a folder with a token file. */
export async function operator(lab: HubLab, terminal?: Terminal): Promise<Omit<DailyFleet, "lab">> {
  const folder = mkdtempSync(join(tmpdir(), "skerry-daily-"));
  writeFileSync(join(folder, "token"), `${TOKEN}\n`);
  const joins = siteJoins({ clock: lab.clock });
  const tokens = [{ hash: "a".repeat(64), limit: 3 }];
  await joins.create({ name: "autumn", until: "2026-11-12T00:00:00Z", tokens }, "ada");
  await addPeople(lab);
  const groups = [{ group: "night-shift", roles: ["approver" as const] }];
  const sessions = new Sessions({
    stored: [],
    writer: { commit: async () => {} },
    store: lab.store,
    provider: null,
    groups,
    clock: lab.clock,
    log: quiet,
  });
  const api = await startApi(lab.hub, {
    joins,
    people: { sessions, provider: null, groups, store: lab.store },
    token: TOKEN,
    clock: lab.clock,
  });
  const env = { SKERRY_HUB: api.url, SKERRY_TOKEN_FILE: "token" };
  const run = async (args: string[], reply?: string) => {
    const [out, err]: [string[], string[]] = [[], []];
    const readLine = async (question: string) => {
      err.push(question);
      return reply ?? "";
    };
    const code = await runSkerry(args, {
      folder,
      now: lab.clock.now(),
      env,
      print: (line) => out.push(line),
      printError: (line) => err.push(line),
      readLine,
      isInteractive: reply !== undefined,
      ...(terminal && { terminal }),
    });
    return { code, out, err };
  };
  return {
    url: api.url,
    folder,
    skerry: (...args) => run(args),
    skerryInTerminal: (reply, ...args) => run(args, reply),
    end: async () => {
      await api.stop();
      await lab.end();
      rmSync(folder, { recursive: true });
    },
  };
}
