import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get, type IncomingMessage, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { createGunzip } from "node:zlib";
import { afterAll, expect, it } from "vitest";
import { type ApiOptions } from "../../../hub/http/options.ts";
import { type Api } from "../../../hub/http/server.ts";
import { eventList, fleetView, rolloutList, runView } from "../../../shared/contract/api/fleet.ts";
import { problem } from "../../../shared/contract/api/verb.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { UserRole } from "../../../shared/user-roles.ts";
import { JumpingClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";
import { memberOf } from "../rollout/samples.ts";
import { NOW, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { rollingHub, ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const assets = mkdtempSync(join(tmpdir(), "skerry-api-"));
writeFileSync(join(assets, "app.js"), "export {};\n");
writeFileSync(join(assets, "app.css"), "body { color: black }\n");
afterAll(() => rmSync(assets, { recursive: true, force: true }));

const serve = (hub: ScriptedHub, more: Partial<ApiOptions> = {}): Promise<Api> =>
  serveApi(hub, { assets, mirror: join(assets, "mirror"), ...more });

const TOKEN = "a-long-random-word";
const ANN = "ann (by the hub's token)";
const verbUrl = "/api/v1/rollouts/pos/runs/pos-2/pause";
const siteUrl = "/api/v1/sites/s-1/redeploy";

function post(api: Api, path: string, body: string, authorization?: string) {
  const headers = { "content-type": "application/json", ...(authorization === undefined ? {} : { authorization }) };
  return fetch(`${api.url}${path}`, { method: "POST", headers, body });
}

/** The body of an answer that must be a problem. */
async function problemOf(response: Response) {
  expect(response.headers.get("content-type")).toBe("application/problem+json");
  const body = validate(problem, await response.json(), "answer");
  expect(body.status).toBe(response.status);
  return body;
}

const COMMAND = JSON.stringify({ who: "ann", reason: "the queue is long" });

it("serves the web page with a strict policy and an ETag", async () => {
  const api = await serve(new ScriptedHub());
  const response = await fetch(api.url);
  expect(await response.text()).toContain('<script type="module" src="/app.js">');
  expect(response.headers.get("content-security-policy")).toMatch(/^default-src 'self';/);
  expect(response.headers.get("x-content-type-options")).toBe("nosniff");
  const script = await fetch(`${api.url}/app.js`);
  expect(script.headers.get("content-type")).toMatch(/^text\/javascript/);
  const again = await fetch(`${api.url}/app.js`, { headers: { "if-none-match": script.headers.get("etag") ?? "" } });
  expect(again.status).toBe(304);
});

it("serves the web page at each of its addresses, and the scripts that it loads", async () => {
  writeFileSync(join(assets, "plot-ABC.js"), "export {};\n");
  const api = await serve(new ScriptedHub());
  const typeAt = async (path: string) => (await fetch(`${api.url}${path}`)).headers.get("content-type");
  for (const path of ["/rollouts", "/rollouts/pos/pos-2", "/sites/s-1?tab=events", "/bundles/pos", "/events", "/audit"])
    expect(await typeAt(path), path).toMatch(/^text\/html/);
  expect(await typeAt("/plot-ABC.js")).toMatch(/^text\/javascript/);
  expect(await typeAt("/nosuch")).toBe("application/problem+json");
});

it("answers match the contract", async () => {
  const hub = rollingHub();
  hub.show({ members: [siteOf("s-1")], rollouts: [] });
  const api = await serve(hub);
  const get = async (path: string) => (await fetch(`${api.url}${path}`)).json();
  expect(validate(fleetView, await get("/api/v1/fleet"), "fleet").sites[0]?.id).toBe("s-1");
  expect(validate(rolloutList, await get("/api/v1/rollouts"), "rollouts").runs[0]?.id).toBe("pos-2");
  expect(await (await fetch(`${api.url}/livez`)).text()).toBe("ok\n");
  expect(await (await fetch(`${api.url}/readyz`)).text()).toBe("ok\n");
});

it("pages through events, also of one site", async () => {
  const hub = new ScriptedHub();
  for (let row = 1; row <= 5; row += 1) {
    const event = { number: row, at: "2026-11-02T07:00:00Z", kind: "started" } as const;
    hub.stored.push({ row, site: row % 2 === 0 ? "s-2" : "s-1", at: NOW, event });
  }
  const api = await serve(hub);
  const rows = async (query: string) => {
    const list = validate(eventList, await (await fetch(`${api.url}/api/v1/events?${query}`)).json(), "events");
    return [list.events.map(({ row }) => row), list.next];
  };
  expect(await rows("limit=2")).toEqual([[5, 4], 4]);
  expect(await rows("limit=2&before=4")).toEqual([[3, 2], 2]);
  expect(await rows("site=s-2")).toEqual([[4, 2], null]);
});

it.each(["limit=0", "limit=1001", "limit=x", "before=-1", "before=1.5", "site=Not+A+Site", "nosuch=1"])(
  "refuses the query %s",
  async (query) => {
    const api = await serve(new ScriptedHub());
    const { code, fix } = await problemOf(await fetch(`${api.url}/api/v1/events?${query}`));
    expect([code, fix]).toEqual(["bad-request", "use site, since, until, who, before, limit"]);
  },
);

it("an unknown path or method is `not-found`", async () => {
  const api = await serve(new ScriptedHub());
  expect((await problemOf(await fetch(`${api.url}/api/v1/nothing`))).code).toBe("not-found");
  expect((await problemOf(await fetch(`${api.url}/api/v1/fleet`, { method: "DELETE" }))).code).toBe("not-found");
  expect((await problemOf(await fetch(`${api.url}/../package.json`))).code).toBe("not-found");
});

function statusFor(api: Api, path: string, host: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const sent = request(`${api.url}${path}`, { headers: { host } }, (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    sent.on("error", reject).end();
  });
}

it("answers only requests with a host name of the hub, except for probes", async () => {
  const api = await serve(new ScriptedHub(), { names: ["hub.shops.example"] });
  for (const host of ["localhost", "localhost:9999", "127.0.0.1", "[::1]:80", "HUB.shops.example:443"]) {
    expect([host, await statusFor(api, "/api/v1/fleet", host)]).toEqual([host, 200]);
  }
  for (const host of ["evil.example", "localhost.evil.example", "127.0.0.1.evil.example", "evil.example:80"]) {
    expect([host, await statusFor(api, "/api/v1/fleet", host)]).toEqual([host, 421]);
    expect([host, await statusFor(api, "/", host)]).toEqual([host, 421]);
  }
  expect(await statusFor(api, "/livez", "10.42.0.7:8080")).toBe(200);
});

it("without a shared token, only people with a personal token can act", async () => {
  const hub = rollingHub();
  const { code, status, fix } = await problemOf(await post(await serve(hub), verbUrl, COMMAND, "Bearer anything"));
  expect([code, status]).toEqual(["unauthorized", 401]);
  expect(fix).toContain("skerry-hub token create");
  expect(hub.acts).toEqual([]);
});

it.each([undefined, "Bearer wrong", `Basic ${TOKEN}`, TOKEN, "Bearer", `Bearer ${TOKEN}x`, `Bearer ${TOKEN} x`])(
  "refuses a verb with the authorization %s",
  async (authorization) => {
    const hub = rollingHub();
    const response = await post(await serve(hub, { token: TOKEN }), verbUrl, COMMAND, authorization);
    expect(response.headers.get("www-authenticate")).toBe("Bearer");
    expect((await problemOf(response)).status).toBe(401);
    expect(hub.acts).toEqual([]);
  },
);

it("carries out a verb and answers with the run as it is afterwards", async () => {
  const hub = rollingHub();
  const response = await post(await serve(hub, { token: TOKEN }), verbUrl, COMMAND, `Bearer ${TOKEN}`);
  const run = validate(runView, await response.json(), "run");
  expect([response.status, run.phase, run.words]).toEqual([
    200,
    "paused",
    "Paused by ann (by the hub's token): the queue is long.",
  ]);
  expect(hub.acts).toMatchObject([{ run: "pos-2", verb: "pause", who: ANN, reason: "the queue is long" }]);
});

const OWN = "her-own-long-random-word";

function known(hub: ScriptedHub, ...roles: UserRole[]): ScriptedHub {
  const hash = createHash("sha256").update(OWN).digest("hex");
  hub.people.set(hash, { name: "bea", hash, roles, emails: [], createdAt: 0 });
  return hub;
}

it("a personal token determines the name and the roles", async () => {
  const hub = known(rollingHub(), "operator", "approver");
  const api = await serve(hub);
  const authorization = `Bearer ${OWN}`;
  const me = await fetch(`${api.url}/api/v1/me`, { headers: { authorization } });
  expect(await me.json()).toEqual({
    name: "bea",
    roles: ["operator", "approver"],
    grants: [{ roles: ["operator", "approver"] }],
    session: null,
  });
  await post(api, verbUrl, JSON.stringify({ who: "Bea", reason: "the queue is long" }), authorization);
  await post(api, verbUrl, JSON.stringify({ reason: "again" }), authorization);
  expect(hub.acts.map(({ who }) => who)).toEqual(["bea", "bea"]);
});

it.each<[UserRole[], string, string | undefined, string]>([
  [["operator"], "approve", undefined, "bea has the role operator, which does not allow approve"],
  [["approver"], "abort", undefined, "bea has the role approver, which does not allow abort"],
  [["viewer"], "pause", undefined, "bea has the role viewer, which does not allow pause"],
  [["admin"], "pause", "ann", "this token belongs to bea, not to ann"],
])("as %j a person may not %s as %s: %s", async (roles, verb, who, words) => {
  const hub = known(rollingHub(), ...roles);
  const body = JSON.stringify({ ...(who !== undefined && { who }), reason: "x" });
  const answer = await problemOf(await post(await serve(hub), verbUrl.replace("pause", verb), body, `Bearer ${OWN}`));
  expect([answer.code, answer.detail]).toEqual(["forbidden", words]);
  expect(hub.acts).toEqual([]);
});

it("with the shared token a name is required, is recorded as a claim, and cannot approve", async () => {
  const hub = rollingHub();
  const api = await serve(hub, { token: TOKEN });
  const authorization = `Bearer ${TOKEN}`;
  expect(await (await fetch(`${api.url}/api/v1/me`, { headers: { authorization } })).json()).toEqual({
    name: null,
    roles: ["admin"],
    grants: [{ roles: ["admin"] }],
    session: null,
  });
  const nameless = JSON.stringify({ reason: "x" });
  expect((await problemOf(await post(api, verbUrl, nameless, authorization))).code).toBe("bad-request");
  const approve = verbUrl.replace("pause", "approve");
  const answer = await problemOf(await post(api, approve, COMMAND, authorization));
  expect([answer.code, hub.acts]).toEqual(["forbidden", []]);
  expect(answer.fix).toContain("skerry-hub token create");
});

it("start answers with the new run", async () => {
  const hub = rollingHub();
  const api = await serve(hub, { token: TOKEN });
  const response = await post(api, verbUrl.replace("pause", "start"), COMMAND, `Bearer ${TOKEN}`);
  const run = validate(runView, await response.json(), "run");
  expect([run.id, run.phase]).toEqual(["pos-20", "planned"]);
  expect(hub.acts).toMatchObject([{ run: "pos-2", verb: "start", who: ANN, reason: "the queue is long" }]);
});

it("a refused verb is a conflict with the current state of the run", async () => {
  const hub = rollingHub();
  const api = await serve(hub, { token: TOKEN });
  const resume = verbUrl.replace("pause", "resume");
  const body = await problemOf(await post(api, resume, COMMAND, `Bearer ${TOKEN}`));
  expect(body).toMatchObject({
    status: 409,
    code: "conflict",
    run: { phase: "rolling" },
    fix: "now possible: pause, promote, skip, revert, abort",
  });
  expect(body.detail).toMatch(
    /^pos-2 is rolling.* in these phases: paused. The run has been rolling since 2026-11-02T07:58:30Z. /,
  );
});

it("skip requires a site, and passes on the wave that the person saw", async () => {
  const hub = rollingHub();
  const api = await serve(hub, { token: TOKEN });
  const skip = verbUrl.replace("pause", "skip");
  expect((await problemOf(await post(api, skip, COMMAND, `Bearer ${TOKEN}`))).code).toBe("bad-request");
  const named = JSON.stringify({ who: "ann", reason: "its disk is new", site: "s-1", wave: "lab" });
  await post(api, skip, named, `Bearer ${TOKEN}`);
  expect(hub.acts).toMatchObject([
    { run: "pos-2", verb: "skip", who: ANN, reason: "its disk is new", site: "s-1", wave: "lab" },
  ]);
});

it("only start accepts recordsOnly", async () => {
  const hub = rollingHub();
  const api = await serve(hub, { token: TOKEN });
  const body = JSON.stringify({ who: "ann", reason: "new passwords", recordsOnly: true });
  expect((await problemOf(await post(api, verbUrl, body, `Bearer ${TOKEN}`))).code).toBe("bad-request");
  expect(hub.acts).toEqual([]);
});

it("skip without a site is a conflict where the run allows no skip, as in 0.1.0", async () => {
  const hub = rollingHub();
  const [first] = hub.read().runs;
  if (first === undefined) throw new Error("no run");
  const run = { ...first.run, phase: { kind: "completed", at: NOW } as const };
  hub.show({ runs: [seen(run)] });
  const answer = await post(
    await serve(hub, { token: TOKEN }),
    verbUrl.replace("pause", "skip"),
    COMMAND,
    `Bearer ${TOKEN}`,
  );
  expect((await problemOf(answer)).code).toBe("conflict");
});

it("carries out a verb for one site, and answers with what was done", async () => {
  const hub = known(rollingHub(), "operator");
  hub.show({ members: [memberOf("s-1")] });
  const response = await post(await serve(hub), siteUrl, JSON.stringify({ reason: "new disk" }), `Bearer ${OWN}`);
  expect(await response.json()).toEqual({ site: "s-1", verb: "redeploy", words: "s-1: redeploy is done" });
  expect(hub.siteActs).toMatchObject([{ site: "s-1", verb: "redeploy", who: "bea", reason: "new disk" }]);
});

it.each<[UserRole[], string, string, string, string]>([
  [["approver"], siteUrl, "forbidden", "bea has the role approver, which does not allow redeploy", "ask a person"],
  [["admin"], siteUrl.replace("s-1", "s-9"), "not-found", "there is no site s-9", ""],
  [["admin"], siteUrl.replace("redeploy", "reboot"), "not-found", "there is no verb reboot", "use sync, retry"],
  [
    ["admin"],
    siteUrl.replace("redeploy", "retry"),
    "conflict",
    "nothing to retry at s-1: no assigned version failed",
    "",
  ],
])("as %j a person who posts to %s is refused: %s", async (roles, url, code, detail, fix) => {
  const hub = known(rollingHub(), ...roles);
  hub.show({ members: [memberOf("s-1")] });
  const answer = await problemOf(await post(await serve(hub), url, JSON.stringify({ reason: "x" }), `Bearer ${OWN}`));
  expect([answer.code, answer.detail]).toEqual([code, detail]);
  expect(answer.fix ?? "").toContain(fix);
  expect(hub.siteActs).toEqual([]);
});

it("a run that changes before the verb is carried out is a conflict", async () => {
  const hub = rollingHub();
  hub.beforeAct = () => {
    const [one] = hub.read().runs;
    if (one === undefined) return;
    const run = { ...one.run, phase: { kind: "completed", at: NOW } as const };
    hub.show({ runs: [seen(run)] });
  };
  const body = await problemOf(await post(await serve(hub, { token: TOKEN }), verbUrl, COMMAND, `Bearer ${TOKEN}`));
  expect(body).toMatchObject({
    code: "conflict",
    run: { phase: "completed" },
    fix: "now possible: revert, start",
  });
});

it.each([
  ["/api/v1/rollouts/pos/runs/pos-9/pause", COMMAND, "not-found"],
  ["/api/v1/rollouts/kiosk/runs/pos-2/pause", COMMAND, "not-found"],
  ["/api/v1/rollouts/pos/runs/pos-2/explode", COMMAND, "not-found"],
  ["/api/v1/rollouts/pos/runs/pos-2/constructor", COMMAND, "not-found"],
  [verbUrl, "{", "bad-request"],
  [verbUrl, "", "bad-request"],
  [verbUrl, "[]", "bad-request"],
  [verbUrl, '{"who": "ann"}', "bad-request"],
  [verbUrl, '{"who": "ann", "reason": "  "}', "bad-request"],
  [verbUrl, '{"who": "ann", "reason": "x", "force": true}', "bad-request"],
  [verbUrl, JSON.stringify({ who: "ann", reason: "x".repeat(20_000) }), "too-large"],
])("POST %s with %.40s is refused", async (path, body, code) => {
  const hub = rollingHub();
  const answer = await problemOf(await post(await serve(hub, { token: TOKEN }), path, body, `Bearer ${TOKEN}`));
  expect(answer.code).toBe(code);
  expect(hub.acts).toEqual([]);
});

it("stops reading an endless body at the size limit", async () => {
  const api = await serve(rollingHub(), { token: TOKEN });
  // After a cut, fetch reads the body to its end. A body that never yields would block this process.
  let isAnswered = false;
  const endless = new ReadableStream<Uint8Array>({
    pull: async (sink) => {
      await setImmediate();
      if (isAnswered) sink.close();
      else sink.enqueue(new Uint8Array(4096).fill(0x20));
    },
  });
  const init = { method: "POST", body: endless, duplex: "half", headers: { authorization: `Bearer ${TOKEN}` } };
  const outcome = await fetch(`${api.url}${verbUrl}`, init as RequestInit).then(
    ({ status }) => status,
    () => "cut off",
  );
  isAnswered = true;
  expect([413, "cut off"]).toContain(outcome);
  expect((await fetch(`${api.url}/livez`)).status).toBe(200);
});

it("an internal error reveals no details", async () => {
  const hub = new ScriptedHub();
  const errors: string[] = [];
  hub.events = () => Promise.reject(new Error("at /var/lib/secret.ts:1"));
  const api = await serve(hub, {
    log: { ...quiet, error: (_fields, words) => errors.push(words) },
  });
  const body = await problemOf(await fetch(`${api.url}/api/v1/events`));
  expect([body.status, body.code, body.detail]).toEqual([500, "internal", "internal error of the hub"]);
  expect(errors).toEqual(["internal: at /var/lib/secret.ts:1"]);
});

it("streams the fleet and each change of it over one connection", async () => {
  const hub = new ScriptedHub(snapshotOf());
  const api = await serve(hub);
  const leaving = new AbortController();
  const response = await fetch(`${api.url}/api/v1/stream`, { signal: leaving.signal });
  expect(response.headers.get("content-type")).toBe("text/event-stream");
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  const until = async (words: string) => {
    let text = "";
    while (!text.includes(words)) text += (await reader?.read())?.value ?? "";
    return text;
  };
  expect(await until("\n\n")).toMatch(/^retry: 1000\nid: 0\nevent: fleet\ndata: \{"fleet":"shops"/);
  hub.show({ members: [siteOf("s-1")] });
  expect(await until("\n\n")).toMatch(/^id: 1\nevent: fleet\ndata: .*"id":"s-1"/);
  leaving.abort();
});

it("compresses answers and streams for browsers, and each event arrives at once", async () => {
  const hub = new ScriptedHub(snapshotOf({ members: Array.from({ length: 500 }, (_, site) => siteOf(`s-${site}`)) }));
  const api = await serve(hub);
  const answer = await fetch(`${api.url}/api/v1/fleet`);
  expect(answer.headers.get("content-encoding")).toBe("gzip");
  expect(await answer.json()).toMatchObject({ fleet: "shops" });
  const sent = await new Promise<IncomingMessage>((resolve) =>
    get(`${api.url}/api/v1/changes`, { headers: { "accept-encoding": "gzip" } }, resolve),
  );
  const text = sent.pipe(createGunzip()).setEncoding("utf8");
  let received = "";
  let bytes = 0;
  sent.on("data", (chunk: Buffer) => (bytes += chunk.length));
  text.on("data", (part: string) => (received += part));
  await waitFor(() => expect(received).toMatch(/event: fleet\ndata: .*\n\n/));
  expect(received.length / bytes).toBeGreaterThan(10);
  hub.show({ members: [siteOf("s-new")] });
  await waitFor(() => expect(received).toMatch(/event: change\ndata: .*"s-new".*\n\n/));
  sent.destroy();
});

/** Opens a stream as a person whose token is their name. */
function streamAs(api: Api, hub: ScriptedHub, name: string, init: RequestInit = {}): Promise<Response> {
  const hash = sha256Hex(name);
  hub.people.set(hash, { name, hash, roles: ["viewer"], emails: [], createdAt: 0 });
  return fetch(`${api.url}/api/v1/stream`, { ...init, headers: { authorization: `Bearer ${name}` } });
}

it("serves 50 streams for each sender and 200 for all, and a new one when another ends", async () => {
  const hub = new ScriptedHub();
  const api = await serve(hub);
  const leaving = new AbortController();
  // Node cancels a response when it collects it as garbage.
  const responses: Response[] = [];
  for (const name of ["ada", "bea", "cem", "dan"]) {
    for (let n = 0; n < 50; n += 1) responses.push(await streamAs(api, hub, name, { signal: leaving.signal }));
    expect((await problemOf(await streamAs(api, hub, name))).detail).toBe(`${name} has 50 streams open`);
  }
  expect((await problemOf(await streamAs(api, hub, "eve"))).code).toBe("busy");
  expect(responses.every(({ status }) => status === 200)).toBe(true);
  leaving.abort();
  await waitFor(async () => expect((await streamAs(api, hub, "ada")).status).toBe(200));
});

it("a stream ends when its token is revoked, and shows no later change", async () => {
  const hub = new ScriptedHub(snapshotOf());
  const clock = new JumpingClock();
  const response = await streamAs(await serve(hub, { clock }), hub, "ada");
  hub.people.clear();
  clock.jump(1_000);
  hub.show({ members: [siteOf("s-new")] });
  expect(await response.text()).not.toContain("s-new");
});

it("HEAD requests open no streams", async () => {
  const api = await serve(new ScriptedHub());
  const ask = (method: string) => fetch(`${api.url}/api/v1/changes`, { method });
  for (let count = 0; count < 200; count += 1) await ask("HEAD");
  const response = await ask("GET");
  expect([response.status, response.headers.get("content-type")]).toEqual([200, "text/event-stream"]);
});

it("stop ends open streams, and the port is free again", async () => {
  const hub = new ScriptedHub();
  const api = await serve(hub);
  const port = Number(new URL(api.url).port);
  const response = await fetch(`${api.url}/api/v1/stream`);
  await api.stop();
  await response.text().catch(() => "cut off");
  expect(hub.watchers).toBe(0);
  const again = await serve(hub, { port });
  expect((await fetch(`${again.url}/livez`)).status).toBe(200);
});

it("names the cause when it cannot start: a port in use, or a missing web page", async () => {
  const hub = new ScriptedHub();
  const port = Number(new URL((await serve(hub)).url).port);
  await expect(serve(hub, { port })).rejects.toMatchObject({ code: "busy", where: `127.0.0.1:${port}` });
  await expect(serve(hub, { assets: join(assets, "none") })).rejects.toMatchObject({
    code: "config",
    fix: "run `npm run build`",
  });
});
