import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { SiteLogin } from "../../../hub/http/auth/site-login.ts";
import type { ApiOptions } from "../../../hub/http/options.ts";
import { type Api } from "../../../hub/http/server.ts";
import { meView } from "../../../shared/contract/api/verb.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { freePort } from "../../support/free-port.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitUntil } from "../../support/wait.ts";
import { Browser } from "../people/browser.ts";
import { TestProvider } from "../people/provider.ts";
import { rollingHub, type ScriptedHub } from "./hub.ts";
import { peopleOf } from "./people.ts";
import { startApi } from "./start-api.ts";

const TOKEN = "the-own-token-of-bea";
const ENDED = "This sign-in has ended, or began in another browser.";
let hub: ScriptedHub;
let api: Api;
let provider: TestProvider;
let browser: Browser;

beforeEach(async () => {
  const port = await freePort();
  provider = await TestProvider.start(`http://127.0.0.1:${port}/login/callback`);
  provider.accounts.set("u-1", { email: "ada@example.com", groups: ["ops"] });
  provider.accounts.set("u-2", { email: "eve@example.com", groups: ["tennis"] });
  hub = rollingHub();
  const hash = createHash("sha256").update(TOKEN).digest("hex");
  hub.people.set(hash, { name: "bea", hash, roles: ["operator"], emails: [], createdAt: 0 });
  api = await serve({ port });
  browser = new Browser();
});

afterEach(async () => {
  await api.stop();
  await provider.stop();
});

function serve(more: Partial<ApiOptions>): Promise<Api> {
  const clock = systemClock;
  return startApi(hub, {
    people: peopleOf(hub, provider.issuer),
    siteLogin: new SiteLogin({ fleet: "shops", keysOf: () => undefined, mayRead: () => false, clock }),
    ...more,
  });
}

function request(path: string, init: RequestInit & { headers?: Record<string, string> } = {}): Promise<Response> {
  const url = new URL(path, api.url);
  return fetch(url, { ...init, headers: { cookie: browser.cookiesFor(url), ...init.headers } });
}

const pause = "/api/v1/rollouts/pos/runs/pos-2/pause";
const command = { method: "POST", body: JSON.stringify({ reason: "a test" }) };
const own = { "sec-fetch-site": "same-origin" };

it("a browser that looks is sent to sign in, and returns to its page as a member of its groups", async () => {
  const asked = await browser.visit(`${api.url}/events?site=s-1`);
  expect([asked.status, asked.url.href]).toEqual([200, `${api.url}/login?to=%2Fevents%3Fsite%3Ds-1`]);
  expect(asked.text).toContain("Continue with 127.0.0.1");
  const page = await browser.signInAtProvider(`${api.url}/login/provider?to=%2Fevents%3Fsite%3Ds-1`, "u-1");
  expect([page.status, page.url.href]).toEqual([200, `${api.url}/events?site=s-1`]);
  const me = validate(meView, await (await request("/api/v1/me")).json(), "me");
  expect(me).toMatchObject({ name: "ada@example.com", roles: ["operator"], session: { until: expect.any(String) } });
  expect((await request(pause, { ...command, headers: own })).status).toBe(200);
  expect(hub.acts).toMatchObject([{ verb: "pause", who: "ada@example.com" }]);
  expect((await request("/logout", { method: "POST", headers: own })).status).toBe(204);
  expect((await request("/api/v1/me")).status).toBe(401);
});

it("a token in the form signs in, and the cookie is for this hub's pages only", async () => {
  const page = await browser.visit(`${api.url}/login`, { token: TOKEN, to: "//evil.example" });
  expect([page.status, page.url.pathname]).toEqual([200, "/"]);
  expect(await (await request("/api/v1/me")).json()).toMatchObject({ name: "bea" });
  const response = await fetch(`${api.url}/login`, {
    method: "POST",
    redirect: "manual",
    headers: own,
    body: new URLSearchParams({ token: TOKEN }),
  });
  expect(response.headers.get("set-cookie")).toMatch(
    /^skerry-session=[\w-]{43}; Max-Age=86400; Path=\/; HttpOnly; SameSite=Lax$/,
  );
});

/** Opens the page that `skerry login` has printed, allows the command, and returns the code. */
async function allow(printed: string): Promise<string> {
  const [page = ""] = /http\S+/.exec(printed) ?? [];
  await browser.visit(`${api.url}/login`, { token: TOKEN });
  return /login-code">(\w+)</.exec((await browser.visit(page, {})).text)?.[1] ?? "";
}

it("`skerry login` on a machine without a browser takes the code that a browser elsewhere shows", async () => {
  const home = mkdtempSync(join(tmpdir(), "skerry-home-"));
  const skerry = async (...args: string[]) => {
    const lines: string[] = [];
    const print = (line: string) => void lines.push(line);
    const readLine = async () => ` ${(await allow(lines.join())).toUpperCase()}\n`;
    const env = { HOME: home, SKERRY_HUB: api.url, DISPLAY: ":0", SSH_CONNECTION: "10.0.0.1 1 10.0.0.2 22" };
    const code = await runSkerry(args, { folder: home, now: 0, print, printError: print, env, readLine });
    return { code, words: lines.join("\n") };
  };
  expect(await skerry("login")).toMatchObject({ code: 0, words: expect.stringContaining("as bea") });
  const pauseRun = ["rollout", "pause", "pos", "--reason", "a test"];
  expect(await skerry(...pauseRun)).toMatchObject({ code: 0 });
  expect(hub.acts).toMatchObject([{ verb: "pause", who: "bea", origin: { by: "login" } }]);
  hub.people.clear();
  expect(await skerry(...pauseRun)).toMatchObject({ code: 1, words: expect.stringContaining("`skerry login`") });
  rmSync(home, { recursive: true });
});

it("the built `skerry login` reads the code from its standard input", async () => {
  const env = { HOME: temporaryFile("home"), SKERRY_HUB: api.url, SSH_CONNECTION: "10.0.0.1 1 10.0.0.2 22" };
  const child = spawn(process.execPath, [join(import.meta.dirname, "../../../dist/skerry.js"), "login"], { env });
  const closed = once(child, "close");
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text: Buffer) => (printed += text));
  await waitUntil(() => /http\S+\s/.test(printed), "the address of the page is printed");
  child.stdin.end(`${await allow(printed)}\n`);
  await closed;
  expect(printed).toContain(`signed in to ${api.url} as bea`);
});

it("a code for `skerry login` needs a click on the hub's page, and works once, for the command that asked", async () => {
  await browser.visit(`${api.url}/login`, { token: TOKEN });
  const page = `/login/command?machine=laptop&challenge=${createHash("sha256").update("a-verifier").digest("hex")}`;
  expect((await request(page, { method: "POST", headers: { "sec-fetch-site": "cross-site" } })).status).toBe(403);
  const codes: string[] = [];
  for (let count = 0; count < 2; count += 1) {
    const shown = await (await request(page, { method: "POST", headers: own })).text();
    codes.push(/login-code">(\w+)</.exec(shown)?.[1] ?? "");
  }
  const redeem = async (code = "", verifier = "a-verifier") => {
    const body = JSON.stringify({ code, verifier });
    return (await fetch(`${api.url}/login/command/session`, { method: "POST", body })).status;
  };
  expect([await redeem(codes[0], "another"), await redeem(codes[0])]).toEqual([403, 403]);
  expect([await redeem(codes[1]), await redeem(codes[1])]).toEqual([200, 403]);
  expect((await request("/login/command?machine=laptop")).status).toBe(400);
});

it.each<[string, Record<string, string>]>([
  ["another site", { "sec-fetch-site": "cross-site" }],
  ["another host of the same site", { "sec-fetch-site": "same-site" }],
  ["another origin", { origin: "http://evil.example" }],
  ["a page without an origin", { origin: "null" }],
  ["a program", {}],
])("a command from %s cannot use the session", async (_from, headers) => {
  await browser.visit(`${api.url}/login`, { token: TOKEN });
  const response = await request(pause, { ...command, headers });
  expect([response.status, hub.acts]).toEqual([403, []]);
  const form = { method: "POST", body: new URLSearchParams({ token: TOKEN }), headers };
  expect((await fetch(`${api.url}/login`, form)).status).toBe(403);
});

it("ten wrong tokens in a minute do not lock out other people at the same address", async () => {
  await browser.visit(`${api.url}/login`, { token: TOKEN });
  const stranger = new Browser();
  const answers: number[] = [];
  for (let count = 0; count < 11; count += 1) {
    answers.push((await stranger.visit(`${api.url}/login`, { token: `guess-${count}` })).status);
  }
  expect(answers).toEqual([...Array(10).fill(401), 429]);
  expect((await stranger.visit(`${api.url}/login`, { token: TOKEN })).status).toBe(200);
  expect((await request("/api/v1/me")).status).toBe(200);
  expect((await fetch(`${api.url}/api/v1/me`, { headers: { authorization: `Bearer ${TOKEN}` } })).status).toBe(200);
});

it("says why a sign-in at the provider failed", async () => {
  const eve = await browser.signInAtProvider(`${api.url}/login/provider`, "u-2");
  expect([eve.status, eve.text]).toEqual([403, expect.stringContaining("has no role at this hub. Groups: tennis")]);

  const other = new Browser();
  const isAnswer = ({ pathname }: URL) => pathname === "/login/callback";
  const { url } = await other.signInAtProvider(`${api.url}/login/provider`, "u-1", isAnswer);
  expect((await new Browser().visit(url)).text).toContain(ENDED);
  const third = new Browser();
  await third.visit(`${api.url}/login/provider`);
  expect((await third.visit(url)).text).toContain("belongs to another sign-in");
  expect((await other.visit(url)).url.pathname).toBe("/");
  expect((await other.visit(url)).text).toContain(ENDED);

  await provider.stop();
  api = (await api.stop(), await serve({ port: Number(new URL(api.url).port) }));
  const away = await browser.visit(`${api.url}/login/provider`);
  expect([away.status, away.text]).toEqual([502, expect.stringContaining("the identity provider cannot be reached")]);
  expect((await browser.visit(`${api.url}/login`, { token: TOKEN })).status).toBe(200);
});

it("programs still get a challenge, and can send the token as a password", async () => {
  const refused = await fetch(api.url);
  expect([refused.status, refused.headers.get("www-authenticate")]).toEqual([
    401,
    'Basic realm="Skerry", charset="UTF-8"',
  ]);
  const authorization = `Basic ${Buffer.from(`bea:${TOKEN}`).toString("base64")}`;
  expect((await fetch(api.url, { headers: { authorization, accept: "text/html" } })).status).toBe(200);
});

it("the page's own requests get no challenge for which the browser would ask", async () => {
  const refused = await fetch(`${api.url}/api/v1/me`, { headers: { "sec-fetch-site": "same-origin" } });
  expect([refused.status, refused.headers.get("www-authenticate")]).toEqual([401, "Bearer"]);
});
