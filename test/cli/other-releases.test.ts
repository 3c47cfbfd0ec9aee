import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { getRequestListener } from "@hono/node-server";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { OLDEST_SKERRY, VERSION_HEADER } from "../../shared/api/releases.ts";
import { VERSION } from "../../shared/version.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const PAUSE = ["fleet", "pause", "--reason", "tills are down", "--who", "ada"];

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
});
afterAll(() => fleet.end());

/** Returns the address of a server that answers as the fleet's hub does, but names this version. */
async function hubOfVersion(version: string | undefined): Promise<string> {
  const forward = async (request: Request): Promise<Response> => {
    const { pathname, search } = new URL(request.url);
    const headers = { authorization: request.headers.get("authorization") ?? "", "content-type": "application/json" };
    const body = request.method === "POST" ? await request.text() : null;
    const answer = await fetch(fleet.url + pathname + search, { method: request.method, headers, body });
    return Response.json(await answer.json(), {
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
