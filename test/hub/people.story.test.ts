import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { CliEnvironment } from "../../cli/context.ts";
import { runSkerry } from "../../cli/program.ts";
import { type HubConfig, readConfig } from "../../hub/config.ts";
import { type RunningHub } from "../../hub/process/run-hub.ts";
import { notice } from "../../hub/store/notice.ts";
import { sqliteStore } from "../../hub/store/sqlite.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { HttpClient, readBody } from "../../shared/http/http-client.ts";
import { noJournal } from "../../shared/ports.ts";
import { commitFiles, createRepository } from "../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../lab/git/server.ts";
import { signedFiles, signedRoot } from "../support/fleet.ts";
import { freePort } from "../support/free-port.ts";
import { pretendPublicPeers } from "../support/public-peers.ts";
import { waitFor } from "../support/wait.ts";
import { Browser } from "./people/browser.ts";
import { TestProvider } from "./people/provider.ts";
import { configureHub, startWholeHub } from "./whole-hub.ts";

let dir: string;
let git: GitServer;
let provider: TestProvider;
let config: HubConfig;
let hub: RunningHub | null;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), "skerry-hub-people-"));
  const root = signedRoot();
  commitFiles(createRepository(dir, "fleet.git"), "trust", signedFiles("root/1.json", root), "root 1");
  git = await startGitServer({ root: dir });
  writeFileSync(join(dir, "secret"), "a-client-secret\n");
  writeFileSync(join(dir, "token"), "the-shared-random-word");
  const port = await freePort();
  provider = await TestProvider.start(`http://127.0.0.1:${port}/login/callback`);
  provider.accounts.set("u-1", { email: "ada@example.com", groups: ["ops"] });
  config = {
    ...configureHub(dir, git),
    http: { host: "127.0.0.1", port, tokenFile: join(dir, "token") },
    login: {
      required: true,
      provider: {
        issuer: provider.issuer,
        clientId: "skerry",
        clientSecretFile: join(dir, "secret"),
        groupsClaim: "groups",
      },
      groups: [{ group: "ops", roles: ["admin"] }],
    },
  };
  hub = await start();
});

afterEach(async () => {
  await hub?.stop();
  await provider.stop();
  await git.stop();
  rmSync(dir, { recursive: true, force: true });
});

const start = (): Promise<RunningHub> => startWholeHub(dir, config);

async function skerry(args: string[], env: Record<string, string>, readLine?: CliEnvironment["readLine"]) {
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const environment = { folder: dir, now: Date.now(), print, printError: print, ...(readLine && { readLine }) };
  const code = await runSkerry(args, { ...environment, env: { SKERRY_HUB: hub?.url, ...env } });
  return { code, lines };
}

test("a person who signed in at the provider stays signed in after a restart of the hub, and the log knows it", async () => {
  const url = hub?.url ?? "";
  const status = async (path: string, cookie = "") => (await fetch(url + path, { headers: { cookie } })).status;
  expect(await status("/api/v1/fleet")).toBe(401);
  const browser = new Browser();
  const page = await browser.signInAtProvider(`${url}/login/provider?to=/sites/s-1`, "u-1");
  expect(page.url.href).toBe(`${url}/sites/s-1`);
  const cookie = browser.cookiesFor(new URL(url));
  await hub?.stop();
  hub = await start();
  expect(await status("/api/v1/fleet", cookie)).toBe(200);

  const env = { SKERRY_TOKEN_FILE: join(dir, "token") };
  const { lines } = await skerry(["audit", "export"], env);
  expect(lines.map((line) => JSON.parse(line) as object)).toMatchObject([
    { who: "ada@example.com", by: "session", address: "127.0.0.1", action: "sign-in" },
  ]);
  const exported = async (format: string) => (await skerry(["audit", "export", "-o", format], env)).lines;
  expect(await exported("json")).toEqual(lines);
  expect(await exported("yaml")).toContain("who: ada@example.com");
  expect(await exported("csv")).toEqual([
    expect.stringMatching(/^number,at,who,/),
    expect.stringMatching(/^1,\S+Z,ada@example.com,/),
  ]);
  const verified = await skerry(["audit", "verify"], env);
  expect(verified).toMatchObject({
    code: 0,
    lines: [expect.stringMatching(/^1 row, none changed or missing; the last one is 1:[0-9a-f]{64}$/)],
  });
  writeFileSync(join(dir, "audit.jsonl"), lines.join("\n").replace("ada@", "eve@"));
  expect(await skerry(["audit", "verify", "audit.jsonl"], env)).toMatchObject({
    code: 1,
    lines: [expect.stringContaining("row 1 was changed, or a row before it")],
  });
});

test("by default, the port without TLS needs a login, and takes tokens only from private addresses", async () => {
  await hub?.stop();
  const { login: _, ...withoutLogin } = config;
  writeFileSync(join(dir, "hub.yaml"), JSON.stringify(withoutLogin));
  hub = await startWholeHub(dir, readConfig(join(dir, "hub.yaml")));
  const status = async (path: string, headers = {}) => (await fetch(`${hub?.url}${path}`, { headers })).status;
  const token = { authorization: "Bearer the-shared-random-word" };
  for (const path of ["/api/v1/sites", "/api/v1/events", "/api/v1/fleet/export", "/mirror/index.json", "/metrics"]) {
    expect([path, await status(path)]).toEqual([path, 401]);
    expect([path, await status(path, token)]).toEqual([path, 200]);
  }
  expect(await status("/readyz")).toBe(200);
  pretendPublicPeers();
  expect(await status("/api/v1/sites", token)).toBe(403);
});

test("`skerry login` opens a browser, and its session serves all commands until `skerry logout`", async () => {
  const opened = join(dir, "opened");
  writeFileSync(join(dir, "xdg-open"), `#!/bin/sh\necho "$1" > '${opened}.new' && mv '${opened}.new' '${opened}'\n`);
  chmodSync(join(dir, "xdg-open"), 0o755);
  const env = { HOME: dir, DISPLAY: ":0", PATH: `${dir}:${process.env["PATH"]}` };
  expect(await skerry(["fleet", "status"], env)).toMatchObject({
    code: 1,
    lines: [expect.stringMatching(/you are not signed in.*`skerry login`/)],
  });

  const login = skerry(["login"], env);
  const page = await waitFor(() => readFileSync(opened, "utf8").trim());
  const browser = new Browser();
  const form = await browser.visit(page);
  const [, signIn = ""] = /<a class="verb verb-sure" href="([^"]+)"/.exec(form.text) ?? [];
  const question = await browser.signInAtProvider(new URL(signIn, page), "u-1");
  expect(question.text).toContain(`<b>${hostname()}</b> wants to act as <b>ada@example.com</b>`);
  const answer = await browser.answerProvider(await browser.visit(question.url, {}), "u-1");
  expect(answer.text).toContain("Return to the terminal");
  expect(await login).toMatchObject({
    code: 0,
    lines: [expect.stringContaining(page), expect.stringContaining("as ada@example.com")],
  });

  const [file = ""] = readdirSync(join(dir, ".config/skerry/sessions"));
  const path = join(dir, ".config/skerry/sessions", file);
  expect([file, statSync(path).mode & 0o777]).toEqual([encodeURIComponent(`${hub?.url}/`), 0o600]);
  await hub?.stop();
  hub = await start();
  expect(await skerry(["fleet", "pause", "--reason", "a test"], env)).toMatchObject({ code: 0 });
  const { lines } = await skerry(["audit", "export"], env);
  expect(lines.map((line) => JSON.parse(line) as object)).toMatchObject([
    { by: "session", action: "sign-in" },
    { who: "ada@example.com", by: "login", action: "sign-in", after: { with: "provider", machine: hostname() } },
    { who: "ada@example.com", by: "login", action: "pause" },
  ]);

  const secret = readFileSync(path, "utf8");
  expect(await skerry(["logout"], env)).toMatchObject({ code: 0, lines: [`signed out of ${hub?.url}`] });
  expect(existsSync(path)).toBe(false);
  // The browser has a session of its own.
  expect((await browser.visit(`${hub?.url}/api/v1/me`)).status).toBe(200);
  writeFileSync(path, secret);
  expect(await skerry(["fleet", "status"], env)).toMatchObject({
    code: 1,
    lines: [expect.stringMatching(/your session has ended.*`skerry login`/)],
  });
});

test("on the port with TLS, the cookie is for this host and for TLS only, and opens the hub there", async () => {
  await hub?.stop();
  config = { ...config, tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } } };
  hub = await start();
  const store = sqliteStore({ file: join(dir, "hub", "hub.db"), journal: noJournal });
  const person = {
    name: "bea",
    hash: sha256Hex("the-own-token-of-bea"),
    roles: ["viewer"],
    emails: [],
    createdAt: 0,
  } as const;
  await store.createToken(person, notice(0, "run", "bea came"));
  await store.close();
  const url = `https://localhost:${new URL(hub?.httpsUrl ?? "").port}`;
  const ca = readFileSync(join(dir, "hub", "tls.pem"), "utf8");
  const ask = async (path: string, headers: Record<string, string>, form?: string) => {
    const client = new HttpClient({ url, ca, idleTimeoutMs: 30_000 });
    const sent = { url: url + path, headers, maxBytes: 1e6, expects: [303, 401] };
    const response = await client.request({ ...sent, ...(form && { method: "POST", body: Buffer.from(form) }) });
    await readBody(response);
    client.close();
    return response;
  };
  const type = "application/x-www-form-urlencoded";
  const own = { "sec-fetch-site": "same-origin", "content-type": type };
  const { status, headers } = await ask("/login", own, "token=the-own-token-of-bea&to=/events");
  const [cookie = ""] = headers["set-cookie"] ?? [];
  expect([status, headers.location]).toEqual([303, "/events"]);
  expect(cookie).toMatch(/^__Host-skerry-session=[\w-]{43}; Max-Age=86400; Path=\/; HttpOnly; Secure; SameSite=Lax$/);
  const [pair = ""] = cookie.split(";");
  expect((await ask("/api/v1/fleet", { cookie: pair })).status).toBe(200);
  expect((await ask("/api/v1/fleet", { cookie: pair.replace("__Host-", "") })).status).toBe(401);
  expect((await ask("/events", { accept: "text/html" })).headers.location).toBe("/login?to=%2Fevents");
});
