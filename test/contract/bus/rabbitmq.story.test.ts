import type { AddressInfo } from "node:net";
import { setTimeout } from "node:timers/promises";
import { createAdaptorServer } from "@hono/node-server";
import { Hono } from "hono";
import { connectAsync } from "mqtt";
import { beforeAll, describe, expect, it, vi } from "vitest";
import type { BusEvents } from "../../../hub/broker/bus.ts";
import { siteAccess } from "../../../hub/broker/site-access.ts";
import { UsedPasswords } from "../../../hub/fleet/used-passwords.ts";
import { addBrokerAuthRoutes } from "../../../hub/http/auth/broker-auth-routes.ts";
import { SiteProofs } from "../../../hub/messages/site-proofs.ts";
import { connectPassword } from "../../../shared/crypto/connect-password.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { keys } from "../../support/fleet.ts";
import { type RabbitCluster, rabbitFolder, startRabbitCluster } from "../../support/rabbitmq.ts";
import { waitFor } from "../../support/wait.ts";
import { accessContract } from "./access-suite.ts";
import { cable } from "./cable.ts";
import { externalLab } from "./external-lab.ts";
import { externalContract } from "./external-suite.ts";
import { text } from "./link-events.ts";
import { type BusLab, busStage } from "./stage.ts";
import { busContract } from "./suite.ts";

const [TOKEN, PASSWORD, HUB] = ["token-of-the-broker", "password-of-the-hub", "mqtts://broker.example.com:8883"];
const certificate = selfSigned(["127.0.0.1"], Date.now());
const isKnownSite = (site: string) => site === "pos-1" || site === "pos-2";
/** RabbitMQ forgets what a connection may do after a second without messages. */
const IDLE_MS = 1_500;
let cluster: RabbitCluster;
/** The hub that the broker asks. */
let events: BusEvents;
let isAnswering = true;

const passwordOf = (site: string) => (number: number) =>
  connectPassword({ fleet: "harbour", site, hub: HUB, boot: "0123456789abcdef", number }, keys.report);

/** A client with the rights of the hub, and a new session. */
function connectClient(clientId: string, port = 0) {
  const tls = { rejectUnauthorized: false, servername: "localhost" };
  const options = { clientId, clean: true, username: "hub", password: PASSWORD, reconnectPeriod: 0 };
  return connectAsync(`mqtts://127.0.0.1:${port}`, { ...options, ...tls });
}

/** Hub and sites connect to different nodes while they can. */
async function lab(): Promise<BusLab> {
  const portOf = (preferred: number) => {
    const running = cluster.nodes.filter((node) => node.isRunning());
    return (running[preferred % running.length] ?? running[0])?.port ?? 0;
  };
  const toBroker = await cable(() => portOf(0));
  return externalLab({
    account: { url: `mqtts://127.0.0.1:${toBroker.port}`, user: "hub", password: PASSWORD, ca: certificate.cert },
    port: () => portOf(1),
    passwordOf,
    ca: certificate.cert,
    onHub: (hub) => (events = hub),
    async end() {
      // Ends the session of the hub, with what is in it.
      await (await connectClient("skerry_hub_harbour", portOf(0))).endAsync();
      await toBroker.end();
    },
  });
}

if (rabbitFolder !== undefined) {
  beforeAll(async () => {
    const keysOf = (site: string) => (isKnownSite(site) ? [keys.report.public] : undefined);
    const proofs = new SiteProofs({
      fleet: "harbour",
      keysOf,
      hubUrls: () => [HUB],
      passwords: new UsedPasswords(() => undefined),
    });
    const onViolation: BusEvents["onViolation"] = (violation) => events.onViolation(violation);
    const app = new Hono();
    app.use((context, next) => (isAnswering ? next() : Promise.resolve(context.body(null, 503))));
    addBrokerAuthRoutes(app, {
      brokerQuestions: { token: TOKEN, access: siteAccess({ fleet: "harbour", isKnownSite, proofs }, { onViolation }) },
    });
    const server = createAdaptorServer(app);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const hubPort = (server.address() as AddressInfo).port;
    cluster = await startRabbitCluster({ hubPort, token: TOKEN, password: PASSWORD, certificate });
    return async () => {
      await cluster.stop();
      server.close();
    };
  });
  for (const contract of [busContract, externalContract, accessContract]) contract("three nodes of RabbitMQ", lab);

  describe("a message that many hubs could not store", () => {
    const stage = busStage(lab);

    it("reaches the next one", async () => {
      const { link } = await stage.connected("pos-1");
      await stage.bus.close();
      await link.publish("up/report", text("r1"));
      const onMessage = vi.fn(() => new Promise<void>(() => undefined));
      // By default, RabbitMQ drops a message after 20 deliveries.
      for (let deliveries = 1; deliveries <= 22; deliveries += 1) {
        const bus = await stage.lab.bus({ onMessage, onViolation: () => undefined });
        await waitFor(() => expect(onMessage).toHaveBeenCalledTimes(deliveries));
        await bus.close();
      }
      await stage.startHub();
      await waitFor(() => expect(stage.hub.messages()).toHaveLength(1));
    });
  });

  describe("questions of RabbitMQ that no hub answers", () => {
    const stage = busStage(lab);

    it("do not end the connection of a site that sends", async () => {
      const { link, events: ofSite } = await stage.connected("pos-1");
      await link.publish("up/report", text("r1"));
      await setTimeout(IDLE_MS);
      isAnswering = false;
      await link.publish("up/report", text("r2")).finally(() => (isAnswering = true));
      expect(ofSite.connects()).toBe(1);
    });
  });

  describe("a killed node of RabbitMQ", () => {
    const stage = busStage(lab);

    it("takes no message that was acknowledged, and hub and sites continue at the others", async () => {
      const sites = await Promise.all(
        ["pos-1", "pos-2"].map(async (site) => ({ site, ...(await stage.connected(site)) })),
      );
      const other = await connectClient("pos-3", cluster.nodes[0]?.port);
      other.on("error", () => undefined);
      await other.subscribeAsync("skerry/1/harbour/pos-3/down/#", { qos: 1 });
      const acknowledged: string[] = [];
      const send = async ({ site, link }: (typeof sites)[number], number: number) => {
        const line = `${site} skerry/1/harbour/${site}/up/event e${number}`;
        // As an agent, which sends again what the broker did not take.
        await waitFor(() => link.publish("up/event", text(`e${number}`)));
        acknowledged.push(line);
      };
      for (let number = 0; number < 300; number += 1) {
        // First the node of the hub, where its session began.
        if (number === 100) await cluster.nodes[0]?.kill();
        await Promise.all(sites.map((site) => send(site, number)));
      }
      await waitFor(() => expect(acknowledged.filter((line) => !stage.hub.messages().includes(line))).toEqual([]));
      await stage.bus.publish("skerry/1/harbour/pos-1/down/ask", text("after"), { retain: false });
      await waitFor(() => expect(sites[0]?.events.messages()).toContain("down/ask after"));
      // RabbitMQ does not acknowledge a message for a site that was connected to the killed node.
      await stage.bus.publish("skerry/1/harbour/pos-3/down/ask", text("after"), { retain: false });
    });
  });
} else {
  describe("bus over RabbitMQ", () => {
    it("passes the contract", ({ skip }) => skip("set SKERRY_RABBITMQ to the folder of conda-forge's rabbitmq-server"));
  });
}
