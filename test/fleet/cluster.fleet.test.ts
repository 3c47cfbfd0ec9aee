import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Run } from "../../hub/rollout/model/run.ts";
import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { cable } from "../contract/bus/cable.ts";
import { hasPostgres, PostgresServer } from "../contract/store/postgres-server.ts";
import { HubSite } from "../faults/hub-site.ts";
import { stageHubs } from "../faults/hub-stage.ts";
import { startProgram } from "../lab/demo/program.ts";
import { freePort } from "../support/free-port.ts";
import { rabbitFolder, startRabbitCluster } from "../support/rabbitmq.ts";
import { skipUnless } from "../support/skip-unless.ts";
import { waitUntil } from "../support/wait.ts";

/** Two hubs, three nodes of a broker and a database, each as on a machine of its own. */

const SITES = Array.from({ length: 300 }, (_, index) => `s-${index + 1}`);
/** So many reports are as much as two cores handle next to the broker. */
const SPEAK_MS = 5_000;
/** A wave that waits is open long enough for each fault. */
const WAVES = `waves:
  - { name: lab, sites: { ring: lab }, soak: 2s }
  - { name: first, take: 20%, soak: 5s }
  - { name: second, take: 50%, soak: 5s }
  - { name: rest, soak: 5s }
site: { deadline: 10m, offlineAfter: 5m, reportEvery: 5s }
`;
const HUB = join(import.meta.dirname, "../../dist/skerry-hub.js");
const [TOKEN, PASSWORD] = ["token-of-the-broker", "password-of-the-hub"];
/** All programs of a cluster share two cores. */
const PATIENCE_MS = 600_000;
const until = (holds: () => boolean | Promise<boolean>) =>
  waitUntil(holds, String(holds), { withinMs: PATIENCE_MS, everyMs: 200 });

test(
  "a rollout to 300 sites goes on while a broker node, the database and the leading hub are killed in turn",
  skipUnless(hasPostgres && rabbitFolder !== undefined, "set SKERRY_POSTGRES=1 and SKERRY_RABBITMQ"),
  async () => {
    const dir = mkdtempSync(join(tmpdir(), "skerry-cluster-"));
    const undo: (() => unknown)[] = [() => rmSync(dir, { recursive: true, force: true })];
    try {
      const database = await PostgresServer.start();
      undo.push(() => database.remove());
      const url = await database.database("fleet");
      const hubPort = await freePort();
      const certificate = selfSigned(["127.0.0.1"], Date.now());
      const broker = await startRabbitCluster({ hubPort, token: TOKEN, password: PASSWORD, certificate });
      undo.push(() => broker.stop());
      // A load balancer: the hubs use the first node that runs.
      const balancer = await cable(() => broker.nodes.find((node) => node.isRunning())?.port ?? 0);
      undo.push(() => balancer.end());
      for (const [file, text] of Object.entries({ TOKEN, PASSWORD, CA: certificate.cert }))
        writeFileSync(join(dir, file), text);

      const ports = [await freePort(), await freePort()];
      const { root, configs, publish, deploy, stop } = await stageHubs(dir, ports, {
        more: ["lease: 10s", `store: { postgres: "${url}" }`],
        sites: SITES,
        waves: WAVES,
      });
      undo.push(stop);
      const start = async (index: number) => {
        const config = configs[index] ?? "";
        // The hub that leads has the address that the broker asks.
        const text = readFileSync(config, "utf8")
          .replace("dataDir: data", `dataDir: data-${index}`)
          .replace("http: { port: 0 }", `http: { port: ${hubPort} }`);
        const access = `url: "mqtts://127.0.0.1:${balancer.port}", user: hub, passwordFile: PASSWORD, caFile: CA, tokenFile: TOKEN`;
        writeFileSync(config, `${text}broker: { ${access} }\n`);
        const hub = startProgram(`hub ${index}`, HUB, ["run", "--config", config], join(dir, `${index}.log`));
        undo.push(() => hub.stop());
        return hub;
      };
      const leading = await start(0);
      await leading.line(({ msg }) => msg === "ready", PATIENCE_MS);
      const next = await start(1);
      await next.line(({ msg }) => String(msg).includes("standing by"), PATIENCE_MS);

      // Until then, it refuses them.
      const knownSites = () => database.sql("SELECT site FROM records", url);
      await until(async () => (await knownSites()).length === SITES.length);
      publish(1);
      deploy("1.0.0");
      const urls = broker.nodes.map(({ port }) => `mqtts://127.0.0.1:${port}`);
      const access = { urls, ca: certificate.cert, hub: `mqtt://127.0.0.1:${ports[0]}` };
      const sites = SITES.map((id) => new HubSite(id, access, root, SPEAK_MS));
      undo.push(() => Promise.all(sites.map((site) => site.close())));
      const phase = async (id: string) => {
        const rows = await database.sql(`SELECT body FROM runs WHERE id = '${id}'`, url);
        return rows.map(({ body }) => (JSON.parse(String(body)) as Run).phase)[0];
      };
      const opened = (wave: number) =>
        until(async () => {
          const found = await phase("pos-1");
          return found?.kind === "rolling" && found.wave >= wave;
        });
      const completed = (id: string) => until(async () => (await phase(id))?.kind === "completed");

      await opened(1);
      await broker.nodes[0]?.kill();
      await opened(2);
      await database.kill();
      await database.begin();
      await opened(3);
      await leading.kill();
      await completed("pos-1");

      publish(2);
      deploy("1.1.0");
      await completed("pos-2");
      for (const site of sites) site.rest();
      // The end of the run gives the sites new assignments, which they answer with more events.
      await until(async () => {
        const rows = await database.sql("SELECT site, frame FROM assignments", url);
        const frames = new Map(rows.map(({ site, frame }) => [site, frame as Buffer]));
        return sites.every((site) => site.holds(frames.get(site.id) ?? Buffer.of()) && site.unconfirmed === 0);
      });

      expect(sites.flatMap(({ lost }) => lost)).toEqual([]);
      const rows = await database.sql("SELECT site, body FROM events WHERE site <> '' ORDER BY site, number", url);
      const stored = Map.groupBy(
        rows.map(({ site, body }) => ({ site: String(site), event: JSON.parse(String(body)) as SiteEvent })),
        ({ site }) => site,
      );
      for (const { id, confirmed } of sites) {
        const events = (stored.get(id) ?? []).map(({ event }) => event);
        const numbers = new Set(events.map(({ number }) => number));
        expect([...confirmed.keys()].filter((number) => !numbers.has(number))).toEqual([]);
        const versions = events.filter(({ kind }) => kind === "committed").map(({ words }) => words);
        // Each version once, and never back.
        expect(versions.filter((version, index) => version !== versions[index - 1])).toEqual(["1.0.0", "1.1.0"]);
      }
      expect(await database.sql("SELECT id FROM runs ORDER BY id", url)).toEqual([{ id: "pos-1" }, { id: "pos-2" }]);
    } finally {
      for (const step of undo.toReversed()) await step();
    }
  },
);
