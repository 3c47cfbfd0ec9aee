import { Hono } from "hono";
import { beforeEach, describe, expect, it, vi } from "vitest";
import type { BusEvents } from "../../../hub/broker/bus.ts";
import { siteAccess } from "../../../hub/broker/site-access.ts";
import { UsedPasswords } from "../../../hub/fleet/used-passwords.ts";
import { addBrokerAuthRoutes } from "../../../hub/http/auth/broker-auth-routes.ts";
import { SiteProofs } from "../../../hub/messages/site-proofs.ts";
import { connectPassword } from "../../../shared/crypto/connect-password.ts";
import { keys } from "../../support/fleet.ts";

const TOKEN = "a-secret-of-hub-and-broker";
const HUB = "mqtts://broker.example.com:8883";
const onViolation = vi.fn<BusEvents["onViolation"]>();
const FORM = "application/x-www-form-urlencoded";
let app: Hono;
let number = 0;

beforeEach(() => {
  onViolation.mockReset();
  const isKnownSite = (site: string) => site === "s-1" || site === "s-2";
  const keysOf = (site: string) => (isKnownSite(site) ? [keys.report.public] : undefined);
  const proofs = new SiteProofs({
    fleet: "shops",
    keysOf,
    hubUrls: () => [HUB],
    passwords: new UsedPasswords(() => undefined),
  });
  app = new Hono();
  addBrokerAuthRoutes(app, {
    brokerQuestions: { token: TOKEN, access: siteAccess({ fleet: "shops", isKnownSite, proofs }, { onViolation }) },
  });
});

function password(site = "s-1"): string {
  number += 1;
  return connectPassword({ fleet: "shops", site, hub: HUB, boot: "0123456789abcdef", number }, keys.report);
}

describe("questions of RabbitMQ", () => {
  /** The forms are those that RabbitMQ 4.2.5 sends, with other names. */
  async function ask(path: string, form: Record<string, string>): Promise<string> {
    const body = new URLSearchParams(form).toString();
    const url = `/mqtt/auth/rabbitmq/${path}?token=${TOKEN}`;
    const response = await app.request(url, { method: "POST", headers: { "content-type": FORM }, body });
    expect(response.status).toBe(200);
    return response.text();
  }
  const user = (over: Record<string, string> = {}) =>
    ask("user", { username: "s-1", password: password(), vhost: "/", client_id: "s-1", ...over });
  const resource = (kind: string, name: string, permission: string) =>
    ask("resource", { username: "s-1", vhost: "/", resource: kind, name, permission, tags: "", client_id: "s-1" });
  const topic = (permission: string, key: string) =>
    ask("topic", {
      username: "s-1",
      vhost: "/",
      resource: "topic",
      name: "amq.topic",
      permission,
      tags: "",
      routing_key: key,
      "variable_map.client_id": "s-1",
    });

  it("takes a lower number from a new start, and still refuses the password of the start before", async () => {
    const login = (boot: string, count: number) => {
      const proof = { fleet: "shops", site: "s-1", hub: HUB, boot: boot.repeat(16), number: count };
      return user({ password: connectPassword(proof, keys.report) });
    };
    expect([await login("a", 900), await login("b", 1), await login("a", 899)]).toEqual(["allow", "allow", "deny"]);
  });

  it("lets a site in with a new proof, for one authentication and one authorization", async () => {
    const proof = password();
    expect(await user({ password: proof })).toBe("allow");
    expect(await user({ password: proof, client_id: "s-2" })).toBe("deny");
    onViolation.mockReset();
    expect(await user({ password: proof })).toBe("allow");
    expect(await user({ password: proof })).toBe("deny");
    expect(onViolation.mock.calls[0]?.[0].message).toMatch(/^sender: site "s-1" connects with the number/);
  });

  it.each([
    ["another site", { password: password("s-2") }],
    ["an unknown site", { username: "s-9", client_id: "s-9" }],
    ["the client id of another site", { client_id: "s-2" }],
    ["no client id, as with AMQP", { client_id: "" }],
    ["no password", { password: "" }],
  ])("refuses %s", async (_name, over) => {
    expect(await user(over)).toBe("deny");
    expect(onViolation).toHaveBeenCalledOnce();
  });

  it("gives a site its own queue and the exchange of MQTT", async () => {
    expect(await ask("vhost", { username: "s-1", vhost: "/", ip: "192.0.2.7", tags: "", client_id: "s-1" })).toBe(
      "allow",
    );
    for (const permission of ["configure", "read", "write"]) {
      expect(await resource("queue", "mqtt-subscription-s-1qos1", permission)).toBe("allow");
      expect(await resource("queue", "mqtt-subscription-s-2qos1", permission)).toBe("deny");
      expect(await resource("queue", "mqtt-subscription-skerry_hub_shopsqos1", permission)).toBe("deny");
    }
    expect(await resource("exchange", "amq.topic", "read")).toBe("allow");
    expect(await resource("exchange", "amq.topic", "write")).toBe("allow");
    expect(await resource("exchange", "amq.topic", "configure")).toBe("deny");
    expect(await resource("exchange", "amq.direct", "write")).toBe("deny");
  });

  it("gives a site its own topics", async () => {
    expect(await topic("write", "skerry.1.shops.s-1.up.report")).toBe("allow");
    expect(await topic("write", "skerry.1.shops.s-1.presence")).toBe("allow");
    expect(await topic("read", "skerry.1.shops.s-1.down.#")).toBe("allow");
    expect(await topic("read", "skerry.1.shops.all.#")).toBe("allow");
    expect(onViolation).not.toHaveBeenCalled();
    for (const key of [
      "skerry.1.shops.s-2.up.report",
      "skerry.1.shops.s-1.down.assign",
      "skerry.1.ships.s-1.up.report",
    ])
      expect(await topic("write", key)).toBe("deny");
    for (const key of ["#", "skerry.1.shops.*.down.#", "skerry.1.shops.s-2.down.#", "skerry.1.shops.s-1.up.#"])
      expect(await topic("read", key)).toBe("deny");
  });
});

describe("questions of EMQX", () => {
  /** Headers and bodies as in the examples of EMQX's manual for "Use HTTP Service". */
  async function ask(path: string, body: object): Promise<unknown> {
    const response = await app.request(`/mqtt/auth/emqx/${path}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", "X-Request-Source": "EMQX", Authorization: `Bearer ${TOKEN}` },
      body: JSON.stringify(body),
    });
    // EMQX ignores the body of any other status.
    expect(response.status).toBe(200);
    expect(response.headers.get("content-type")).toBe("application/json");
    return response.json();
  }

  it("authentication: `result`, and no site is a superuser", async () => {
    const client = { clientid: "s-1", username: "s-1", password: password() };
    expect(await ask("user", client)).toEqual({ result: "allow", is_superuser: false });
    expect(await ask("user", client)).toEqual({ result: "deny", is_superuser: false });
  });

  it("authorization: `result`", async () => {
    const may = (action: string, topic: string) => ask("topic", { username: "s-1", topic, action });
    expect(await may("publish", "skerry/1/shops/s-1/up/report")).toEqual({ result: "allow" });
    expect(await may("subscribe", "skerry/1/shops/s-1/down/#")).toEqual({ result: "allow" });
    expect(await may("publish", "skerry/1/shops/s-2/up/report")).toEqual({ result: "deny" });
    expect(await may("subscribe", "skerry/1/shops/+/down/#")).toEqual({ result: "deny" });
  });
});

it("answers only with the token, and the same to every question", async () => {
  const body = new URLSearchParams({ username: "s-1", password: password(), client_id: "s-1" }).toString();
  const answers: string[] = [];
  for (const path of ["rabbitmq/user", "rabbitmq/user?token=wrong", "rabbitmq/none", "emqx/user"]) {
    const response = await app.request(`/mqtt/auth/${path}`, {
      method: "POST",
      headers: { "content-type": FORM },
      body,
    });
    expect(response.status).toBe(401);
    answers.push(await response.text());
  }
  expect(new Set(answers).size).toBe(1);
  expect(onViolation).not.toHaveBeenCalled();
});

it("refuses even its own topics to a site that is no longer known", async () => {
  const body = JSON.stringify({ username: "s-3", topic: "skerry/1/shops/s-3/up/report", action: "publish" });
  const response = await app.request(`/mqtt/auth/emqx/topic?token=${TOKEN}`, { method: "POST", body });
  expect(await response.json()).toEqual({ result: "deny" });
});
