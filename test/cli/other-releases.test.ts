import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { getRequestListener } from "@hono/node-server";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { OLDEST_SKERRY, VERSION_HEADER } from "../../shared/contract/api/releases.ts";
import { VERSION } from "../../shared/version.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const PAUSE = ["fleet", "pause", "--reason", "tills are down", "--who", "ada"];

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
});
afterAll(() => fleet.end());

type Rewrite = (key: string, value: unknown) => unknown;

/** Returns the address of a server that answers as the fleet's hub does, but names this version. */
async function hubOfVersion(version: string | undefined, rewrite?: Rewrite): Promise<string> {
  const forward = async (request: Request): Promise<Response> => {
    const { pathname, search } = new URL(request.url);
    const headers = { authorization: request.headers.get("authorization") ?? "", "content-type": "application/json" };
    const body = request.method === "POST" ? await request.text() : null;
    const answer = await fetch(fleet.url + pathname + search, { method: request.method, headers, body });
    return Response.json(JSON.parse(await answer.text(), rewrite), {
      status: answer.status,
      headers: version === undefined ? {} : { [VERSION_HEADER]: version },
    });
  };
  const server = createServer(getRequestListener(forward, { overrideGlobalObjects: false }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ["names no version", undefined],
  ["is of an older release", "0.12.9"],
])("a hub that %s is too old, and gets no change", async (_title, version) => {
  const hub = await hubOfVersion(version);
  for (const command of [["site", "ls"], ["site", "show", "nowhere"], PAUSE]) {
    expect(await fleet.skerry(...command, "--hub", hub)).toEqual({
      code: 1,
      out: [],
      err: [expect.stringMatching(/^unsupported: the hub is too old for skerry .*; upgrade the hub first/)],
    });
  }
  expect(fleet.lab.hub.read().paused).toBeUndefined();
});

test.each([VERSION.replace(/\.\d+$/, ".0-rc.1"), "99.0.0"])("skerry works with a hub of %s", async (version) => {
  expect(await fleet.skerry("site", "ls", "--hub", await hubOfVersion(version))).toMatchObject({ code: 0, err: [] });
});

const READING = [
  "site ls",
  "site ls -o wide",
  "site ls -o csv",
  "site show s-2",
  "fleet status",
  "fleet status -o json",
  "fleet events",
  "fleet events --timeline",
  "rollout ls",
  "rollout status pos",
  "rollout history pos",
  "who-can revert",
];

/** Gives each field with one of these names a code that this release does not know. */
function withNewCodes(...keys: string[]): Rewrite {
  return (key, value) => {
    if (!keys.includes(key)) return value;
    return Array.isArray(value) ? [...value, "novel"] : typeof value === "string" ? "novel" : value;
  };
}

test.each([
  [["code", "kind", "verbs", "roles", "flags"]],
  [["state", "outcome", "health", "connection", "step"]],
  [["phase", "severity", "cause", "reason", "effect"]],
])("skerry shows the answers of a later hub that has new codes for %j", async (keys) => {
  const hub = await hubOfVersion("99.0.0", withNewCodes(...keys));
  for (const command of READING) {
    const { out, err } = await fleet.skerry(...command.split(" "), "--hub", hub);
    expect(err, command).toEqual([]);
    expect(out.join("\n"), command).toMatch(/\S/);
    expect(out.join("\n"), command).not.toContain("undefined");
  }
});

test("an unknown code is kept as text, and an unknown field is dropped", async () => {
  const hub = await hubOfVersion("99.0.0", (key, value) =>
    key === "failed" && value !== null ? { ...(value as object), code: "flooded", depth: 3 } : value,
  );
  const { bundles } = JSON.parse((await fleet.skerry("site", "show", "s-2", "-o", "json", "--hub", hub)).out.join(""));
  expect(bundles[0].failed.code).toBe("flooded");
  expect(bundles[0].failed).not.toHaveProperty("depth");
});

test("a run in an unknown phase does not pass for a success", async () => {
  const hub = await hubOfVersion("99.0.0", withNewCodes("phase"));
  expect((await fleet.skerry("rollout", "status", "pos", "--hub", hub)).code).toBe(1);
});

test("a refusal with an unknown code is shown with the hub's words", async () => {
  const hub = await hubOfVersion("99.0.0", withNewCodes("code"));
  const { err } = await fleet.skerry("rollout", "history", "nowhere", "--hub", hub);
  expect(err).toEqual([expect.stringMatching(/^unsupported: .*nowhere/)]);
});

test("the hub tells a skerry that is too old to upgrade, and changes nothing for it", async () => {
  const headers = { "user-agent": "skerry/0.12.0", authorization: "Bearer a-long-random-word" };
  const body = JSON.stringify({ reason: "tills are down", who: "ada" });
  const answer = await fetch(`${fleet.url}/api/v1/fleet/pause`, { method: "POST", headers, body });
  expect(await answer.json()).toMatchObject({
    code: "bad-request",
    detail: `skerry 0.12.0 is too old for this hub, which has version ${VERSION}`,
    fix: `upgrade skerry to ${VERSION}`,
  });
  expect(fleet.lab.hub.read().paused).toBeUndefined();
});

test.each([`skerry/${OLDEST_SKERRY}`, "curl/8.5.0"])("the hub answers %s, and names its version", async (agent) => {
  const answer = await fetch(`${fleet.url}/api/v1/status`, { headers: { "user-agent": agent } });
  expect([answer.status, answer.headers.get(VERSION_HEADER)]).toEqual([200, VERSION]);
});

test("the mirror stays open to an older agent, which introduces itself as skerry", async () => {
  const answer = await fetch(`${fleet.url}/mirror/index.zst`, { headers: { "user-agent": "skerry/0.12.0" } });
  expect(await answer.text()).not.toContain("too old");
});
