import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Run } from "../../hub/rollout/model/run.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { freePort } from "../support/free-port.ts";
import { HubSite } from "./hub-site.ts";
import { SITES, stageHubs } from "./hub-stage.ts";
import { untilTrue } from "./scenario.ts";
import { bundleVictims, type Victim } from "./victims.ts";

const NEVER = { failure: null };

/** Both hubs have folders of their own, as on two machines. */
test(
  "two hubs share a fleet in PostgreSQL: the leading hub, the database and the next hub are killed in turn, and rollouts go on",
  NEEDS_POSTGRES,
  async () => {
    const dir = mkdtempSync(join(tmpdir(), "skerry-postgres-hubs-"));
    const server = await PostgresServer.start();
    const url = await server.database("fleet");
    const victims = await bundleVictims();
    const ports = [await freePort(), await freePort()];
    const more = ["lease: 6s", "log: debug", `store: { postgres: "${url}" }`];
    const { root, configs, publish, deploy, stop } = await stageHubs(dir, ports, { more });
    for (const [index, config] of configs.entries()) {
      writeFileSync(config, readFileSync(config, "utf8").replace("dataDir: data", `dataDir: data-${index}`));
    }
    const hubs: Victim[] = [];
    const sites = SITES.map((id) => new HubSite(id, ports, root));
    const log = (index: number) => {
      const file = join(dir, `${index}.log`);
      return existsSync(file) ? readFileSync(file, "utf8") : "";
    };
    const start = (index: number) => {
      const orders = { tallyFile: join(dir, `${index}.json`), kill: null };
      const victim = victims.start("hub", [configs[index] ?? ""], orders, join(dir, `${index}.log`));
      hubs.push(victim);
      return victim;
    };
    const read = async <Row>(sql: string) => (await server.sql(sql, url).catch(() => [])) as Row[];
    const phase = async (id: string) => {
      const rows = await read<{ body: string }>("SELECT body FROM runs");
      return rows.map(({ body }) => JSON.parse(body) as Run).find((run) => run.id === id)?.phase.kind;
    };
    const epoch = async () => Number((await read<{ epoch: string }>("SELECT epoch FROM lease"))[0]?.epoch);
    try {
      publish(1);
      deploy("1.0.0");
      const first = start(0);
      await untilTrue("1.0.0 completed", NEVER, async () => (await phase("pos-1")) === "completed");
      const second = start(1);
      await untilTrue("the second stands by", NEVER, () => log(1).includes("standing by"));

      publish(2);
      deploy("1.1.0");
      await untilTrue("1.1.0 begun", NEVER, async () => (await phase("pos-2")) === "rolling");
      first.send("SIGSTOP");
      await untilTrue("the second leads", NEVER, async () => (await epoch()) === 2);
      await server.kill();
      await server.begin();
      await untilTrue("1.1.0 completed by the second", NEVER, async () => (await phase("pos-2")) === "completed");

      first.send("SIGCONT");
      await untilTrue("the first stands by", NEVER, () => /took over.*standing by/s.test(log(0)));
      expect(await epoch()).toBe(2);
      publish(3);
      deploy("1.2.0");
      await untilTrue("1.2.0 begun", NEVER, async () => (await phase("pos-3")) !== undefined);
      second.send("SIGKILL");
      await untilTrue("1.2.0 completed by the first", NEVER, async () => (await phase("pos-3")) === "completed");
      for (const site of sites) site.rest();
      expect(sites.flatMap((site) => site.lost)).toEqual([]);
      expect(await read("SELECT id FROM runs ORDER BY id")).toEqual([
        { id: "pos-1" },
        { id: "pos-2" },
        { id: "pos-3" },
      ]);
      expect(await read("SELECT term FROM meta")).toEqual([{ term: "1" }]);
    } finally {
      await Promise.all(sites.map((site) => site.close()));
      hubs[0]?.send("SIGCONT");
      await Promise.all(hubs.map((hub) => hub.stop()));
      await stop();
      victims.remove();
      await server.remove();
      rmSync(dir, { recursive: true, force: true });
    }
  },
);
