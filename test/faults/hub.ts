import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import { freePort } from "../support/free-port.ts";
import { HubSite } from "./hub-site.ts";
import { read, runsOf, SITES, stageHubs } from "./hub-stage.ts";
import { Lives, type Played, type Scenario, untilTrue } from "./scenario.ts";

const TOKEN = "a-long-random-word";
const DIFF: Diff = { objects: [{ object: "v1 ConfigMap shop/a", action: "create" }], unchanged: 1 };

/**
 * Two rollouts with two waves each. The hub also relays a site record, asks for diffs, sends
 * commit statuses, and audits a request for logs.
 */
export const hub: Scenario = {
  program: "hub",
  story: "rollouts",
  play: async (victims, kills) => {
    const dir = mkdtempSync(join(tmpdir(), "skerry-hub-"));
    const [port, apiPort] = [await freePort(), await freePort()];
    const forge = await startForge();
    writeFileSync(join(dir, "token"), TOKEN, { mode: 0o600 });
    const { root, configs, publish, deploy, stop } = await stageHubs(dir, [port], {
      more: ["lease: 3s"],
      http: `{ port: ${apiPort}, tokenFile: token }`,
      status: `{ kind: gitea, api: "${forge.url}", project: shops/fleet, tokenFile: token }`,
    });
    const lives = new Lives(
      dir,
      kills,
      (orders) => victims.start("hub", [...configs], orders, join(dir, "hub.log")),
      () => victims.resume("hub", configs[0] ?? "", join(dir, "hub.log")),
    );
    const sites = SITES.map((id) => new HubSite(id, [port], root));
    const phase = (id: string) => runsOf(dir).find((run) => run.id === id)?.phase.kind;
    const rollOut = (seq: number) => {
      const digest = publish(seq);
      for (const site of sites) site.prepare(digest, DIFF);
      deploy(`1.${seq - 1}.0`);
    };
    try {
      rollOut(1);
      lives.begin();
      await untilTrue("1.0.0 completed", lives, () => phase("pos-1") === "completed");
      await untilTrue("a commit status for 1.0.0", lives, () => forge.successes() === 1);
      await untilTrue("a request for logs answered", lives, () => askForLogs(apiPort));
      rollOut(2);
      await untilTrue("1.1.0 completed", lives, () => phase("pos-2") === "completed");
      for (const site of sites) site.rest();
      do {
        await untilTrue("all events confirmed", lives, () => sites.every((site) => site.unconfirmed === 0));
        await untilTrue("all sites have their stored assignments", lives, () =>
          sites.every((site) => holdsStored(dir, site)),
        );
        await untilTrue(
          "a commit status for both versions",
          lives,
          () => forge.successes() === 2 && isStatusStored(dir),
        );
      } while (!(await lives.endOrRestart()));
      const lost = [...sites.flatMap((site) => site.lost), ...storeLosses(dir, sites)];
      if (sites.at(-1)?.relayed === 0) lost.push("the newer record was not relayed");
      return { lost, killed: lives.killed, tally: lives.tally };
    } catch (error) {
      const state = runsOf(dir)
        .map((run) => `${run.id} ${JSON.stringify(run.phase)}`)
        .join(", ");
      const lost = [`${(error as Error).message} (${state})`, ...sites.flatMap((site) => site.lost)];
      return { lost, killed: lives.killed, tally: lives.tally } satisfies Played;
    } finally {
      await Promise.all(sites.map((site) => site.close()));
      await lives.end();
      await Promise.all([stop(), forge.stop()]);
      rmSync(dir, { recursive: true, force: true });
    }
  },
};

/**
 * All acknowledged events and reports must be stored, and the sites must have the stored
 * assignments.
 */
function storeLosses(dir: string, sites: readonly HubSite[]): string[] {
  const lost: string[] = [];
  const ids = runsOf(dir)
    .map((run) => run.id)
    .join();
  if (ids !== "pos-1,pos-2") lost.push(`the runs are ${ids}`);
  const stored = read<{ site: string; number: number; body: string }>(
    dir,
    "SELECT site, number, body FROM events WHERE site <> ''",
  );
  for (const site of sites) {
    const own = new Map(stored.filter((row) => row.site === site.id).map((row) => [row.number, row.body]));
    for (const event of site.confirmed.values()) {
      const body = own.get(event.number);
      if (body === undefined) lost.push(`${site.id} event ${event.number} was acknowledged and is not stored`);
      else if ((JSON.parse(body) as typeof event).words !== event.words)
        lost.push(`${site.id} event ${event.number} is stored with other content`);
    }
    const [entry] = read<{ body: string }>(dir, `SELECT body FROM sites WHERE id = '${site.id}'`);
    const number =
      entry === undefined
        ? 0
        : ((JSON.parse(entry.body) as { report: { body: { number: number } } | null }).report?.body.number ?? 0);
    if (number < site.confirmedReport)
      lost.push(`${site.id} report ${site.confirmedReport} was acknowledged, ${number} is stored`);
    if (!holdsStored(dir, site)) lost.push(`${site.id} has another assignment than the stored one`);
  }
  if (!JSON.stringify(read(dir, "SELECT * FROM audit")).includes("logs"))
    lost.push("a request for logs was answered and is not in the audit log");
  const [meta] = read<{ term: number }>(dir, "SELECT term FROM meta");
  if (meta?.term !== 1) lost.push(`it raised its term as a restored hub does: ${meta?.term}`);
  return lost;
}

async function askForLogs(port: number): Promise<boolean> {
  const request = { method: "POST", headers: { authorization: `Bearer ${TOKEN}` }, body: '{"who":"ada"}' };
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/sites/${SITES[0]}/logs`, request).catch(() => null);
  return response?.ok === true;
}

function holdsStored(dir: string, site: HubSite): boolean {
  const [assigned] = read<{ frame: Buffer }>(dir, `SELECT frame FROM assignments WHERE site = '${site.id}'`);
  return assigned !== undefined && site.holds(assigned.frame);
}

function isStatusStored(dir: string): boolean {
  return read<{ body: string }>(dir, "SELECT body FROM statuses").some(({ body }) => body.includes('"success"'));
}

/**
 * A Git server that takes commit statuses. `successes` is the number of commits whose last status
 * is `success`.
 */
async function startForge(): Promise<{ url: string; successes(): number; stop(): Promise<void> }> {
  const states = new Map<string, string>();
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      const { state } = JSON.parse(Buffer.concat(chunks).toString()) as { state: string };
      states.set(request.url ?? "", state);
      response.writeHead(201, { "content-type": "application/json" }).end("{}");
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    successes: () => [...states.values()].filter((state) => state === "success").length,
    stop: () => {
      server.closeAllConnections();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
