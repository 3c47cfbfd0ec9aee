import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import type { Link } from "../../agent/hub-link/link.ts";
import { type MqttOptions, mqttLink } from "../../agent/hub-link/mqtt.ts";
import { SiteConnector } from "../../agent/network/site-connector.ts";
import { runSkerry } from "../../cli/program.ts";
import { askForDependencies, isRunning } from "../../hub/admin/local-hub.ts";
import type { HubConfig } from "../../hub/config.ts";
import { type RunningHub } from "../../hub/process/run-hub.ts";
import type { FleetView } from "../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { parseTopic } from "../../shared/contract/messages/protocol.ts";
import { connectPassword } from "../../shared/crypto/connect-password.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { siteAuthorization } from "../../shared/crypto/site-login.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { HttpClient, readBody } from "../../shared/http/http-client.ts";
import { type Clock } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { causeTrailers } from "../../shared/source/cause-trailer.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { createAuthority } from "../lab/git/certificates.ts";
import { commitFiles, createRepository, type Files } from "../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../lab/git/server.ts";
import { JumpingClock } from "../support/clock.ts";
import {
  filesOfBundle,
  keys,
  signedBundle,
  signedFiles,
  signedRoot,
  signedSite,
  trustedRoot,
} from "../support/fleet.ts";
import { freePort } from "../support/free-port.ts";
import { PATIENCE_MS, waitFor, waitUntil } from "../support/wait.ts";
import { recordingServer } from "./alerts/recording-server.ts";
import { FakeSite, FLEET } from "./engine/fake-site.ts";
import { samplesOf } from "./metrics/samples.ts";
import { attentionOf } from "./views/shown.ts";
import { configureHub, startWholeHub } from "./whole-hub.ts";

const ROOT = signedRoot();
const AT_ONCE = { firstSpreadMs: 0, baseMs: 50, maxMs: 200 };

let dir: string;
let git: GitServer;
let config: HubConfig;
let hub: RunningHub | null = null;
let link: Link | null = null;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), "skerry-hub-main-"));
  const repository = createRepository(dir, "fleet.git");
  commitFiles(repository, "trust", signedFiles("root/1.json", ROOT), "root 1");
  commitFiles(
    repository,
    recordBranch(sha256Hex(Buffer.from("s-1"))),
    signedFiles("sites/s-1.json", signedSite()),
    "s-1",
  );
  commitFiles(repository, "bundles/pos", filesOfBundle(signedBundle()), "1.0.0");
  const rollout = "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: [{ name: all, soak: 1s }]\n";
  commitFiles(repository, "main", { "rollouts/pos.yaml": rollout }, "deploy");
  git = await startGitServer({ root: dir });
  config = configureHub(dir, git);
});

afterEach(async () => {
  await link?.close();
  await hub?.stop();
  await git.stop();
  rmSync(dir, { recursive: true, force: true });
});

const start = (clock?: Clock): Promise<RunningHub> => startWholeHub(dir, config, clock);

async function view(): Promise<FleetView> {
  const response = await fetch(`${hub?.url}/api/v1/fleet`);
  return (await response.json()) as FleetView;
}

function passwordOf(number: number): string {
  const address = trustedRoot().document.hubs[0]?.url ?? "";
  return connectPassword({ fleet: FLEET, site: "s-1", hub: address, boot: "0123456789abcdef", number }, keys.report);
}

function connect(url: string, security: Pick<MqttOptions, "ca" | "connector" | "password"> = {}): FakeSite {
  const site = new FakeSite({
    id: "s-1",
    key: keys.report,
    root: trustedRoot(),
    clock: systemClock,
    send: async ({ topic, frame }) => link?.publish(parseTopic(topic).kind, frame),
  });
  site.proxyIssuer = () => link?.proxyIssuer;
  link = mqttLink(
    {
      url,
      password: passwordOf,
      ...security,
      fleet: FLEET,
      site: "s-1",
      clock: systemClock,
      random: Math.random,
      will: site.frame("presence", { online: false, boot: site.boot }),
      keepaliveSeconds: 60,
      backoff: AT_ONCE,
    },
    {
      onConnect: () => void site.hello().catch(() => {}),
      onDisconnect: () => {},
      onMessage: (_kind, frame, topic) => site.hear(topic, frame),
    },
  );
  return site;
}

test("a hub on real sockets rolls out from Git to a site over MQTT, shows it over HTTP, and continues without Git", async () => {
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const site = connect(hub.mqttUrl);
  await waitUntil(() => site.version("pos") === "1.0.0");
  await waitUntil(async () => {
    await site.report().catch(() => {});
    return (await view()).runs.some((run) => run.phase === "completed");
  });
  expect(site.acks.at(-1)?.report).toBeGreaterThan(0);

  await link?.close();
  await hub.stop();
  await git.stop();
  hub = await start();
  const { sites, runs } = await view();
  expect(sites.map(({ id }) => id)).toEqual(["s-1"]);
  expect(runs.map(({ id }) => id)).toEqual(["pos-1"]);
  const again = connect(hub.mqttUrl);
  await waitUntil(() => again.version("pos") === "1.0.0");
  git = await startGitServer({ root: dir });
});

/** The API of a Git server that accepts all statuses. */
async function forgeServer(): Promise<{ url: string; statuses: string[]; stop(): void }> {
  const statuses: string[] = [];
  const server = createServer((request, response) => {
    let text = "";
    request.on("data", (chunk: Buffer) => (text += chunk.toString()));
    request.on("end", () => {
      const { state, description } = JSON.parse(text) as { state: string; description: string };
      statuses.push(`${request.url?.split("/").at(-1)} ${state} ${description}`);
      response.writeHead(201, { "content-length": 2 }).end("{}");
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}`, statuses, stop: () => void server.close() };
}

test("a signed webhook starts a rollout at once, and commit statuses are sent, also after a restart", async () => {
  const api = await forgeServer();
  writeFileSync(join(dir, "secret"), "a-long-random-word");
  const status = { kind: "github", api: api.url, project: "shops/fleet", tokenFile: join(dir, "secret") } as const;
  const http = { ...config.http, hookSecretFile: join(dir, "secret") };
  config = { ...config, poll: "1h", repository: { ...config.repository, status }, http };
  try {
    hub = await start();
    await waitUntil(async () => (await view()).runs.length === 1);
    const repository = join(dir, "fleet.git");
    const broken = "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: [{ name: all, soack: 1s }]\n";
    commitFiles(repository, "main", { "rollouts/pos.yaml": broken }, "break it");
    const head = execFileSync("git", ["-C", repository, "rev-parse", "main"]).toString().trim();
    const sent = await fetch(`${hub.url}/hooks/git`, {
      method: "POST",
      headers: { "x-gitlab-token": "a-long-random-word" },
    });
    expect(sent.status).toBe(202);
    const words = `${head} error schema: unknown key "soack" (rollouts/pos.yaml:5 /waves/0/soack)`;
    await waitUntil(() => api.statuses.some((each) => each.startsWith(words)));
    await hub.stop();
    hub = await start();
    const count = api.statuses.length;
    const unknown = "f".repeat(40);
    const message = ["mend it", "", ...causeTrailers("pos", [unknown, head])].join("\n");
    commitFiles(repository, "main", { "rollouts/pos.yaml": broken.replace("soack", "soak") }, message);
    await fetch(`${hub.url}/hooks/git`, {
      method: "POST",
      headers: { "x-gitlab-token": "a-long-random-word" },
      body: "2",
    });
    await waitUntil(() => api.statuses.length > count);
    // Statuses from before the restart are not sent again.
    expect(api.statuses[count]).toMatch(
      /^[0-9a-f]{40} pending .* pos-\d is rolling pos 1\.0\.0 out to wave "all" \(1 of 1\)\.$/,
    );
    // The merge that caused the commit gets the same status, unless it is not on main.
    await waitUntil(() => api.statuses.length > count + 1);
    expect(api.statuses[count + 1]).toBe(`${head}${api.statuses[count]?.slice(head.length)}`);
  } finally {
    api.stop();
  }
});

test("answers Prometheus at any address without TLS, and over the internet only with a token", async () => {
  writeFileSync(join(dir, "token"), "a-long-random-word");
  const http = { ...config.http, tokenFile: join(dir, "token") };
  config = { ...config, http, tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } } };
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const site = connect(hub.mqttUrl);
  await waitUntil(() => site.version("pos") === "1.0.0");
  await site.report();
  const samples = samplesOf(await (await fetch(`${hub.url}/metrics`)).text());
  expect(samples.get("skerry_hub_connected_sites")).toBe(1);
  expect(samples.get('skerry_hub_messages_total{kind="report"}')).toBeGreaterThan(0);
  expect(samples.get("skerry_hub_ingest_duration_seconds_count")).toBeGreaterThan(0);
  expect(samples.get("skerry_hub_commit_duration_seconds_count")).toBeGreaterThan(0);
  expect(samples.get("skerry_hub_database_size_bytes")).toBeGreaterThan(4096);
  expect(samples.get('skerry_hub_last_success_timestamp_seconds{of="repository"}')).toBeGreaterThan(1e9);
  expect(samples.get("skerry_hub_certificate_expiry_timestamp_seconds")).toBeGreaterThan(Date.now() / 1000);
  const url = `https://localhost:${new URL(hub.httpsUrl ?? "").port}`;
  const ca = readFileSync(join(dir, "hub", "tls.pem"), "utf8");
  const statusWith = async (authorization?: string) => {
    const client = new HttpClient({ url, ca, idleTimeoutMs: 30_000, ...(authorization && { authorization }) });
    try {
      const answer = await client.request({ url: `${url}/metrics`, maxBytes: 1e6, expects: [401] });
      await readBody(answer);
      return answer.status;
    } finally {
      client.close();
    }
  };
  expect([await statusWith(), await statusWith("Bearer a-long-random-word")]).toEqual([401, 200]);
});

test("tells people once that a run is paused, also after a restart, and once that it goes on", async () => {
  const slack = await recordingServer();
  const token = "a-long-random-word";
  writeFileSync(join(dir, "token"), token);
  writeFileSync(join(dir, "slack"), `${slack.url}/services/secret`);
  const alerts = {
    offline: "1h",
    stuck: "2h",
    backup: "7d",
    certificate: "14d",
    slack: { urlFile: join(dir, "slack") },
  };
  config = { ...config, http: { ...config.http, tokenFile: join(dir, "token") }, lease: "1h", alerts };
  let clock = new JumpingClock();
  const act = async (verb: string) => {
    const init = {
      method: "POST",
      headers: { authorization: `Bearer ${token}` },
      body: '{"who":"ada","reason":"<!here>"}',
    };
    const url = `${hub?.url}/api/v1/rollouts/pos/runs/pos-1/${verb}`;
    await waitFor(async () => expect((await fetch(url, init)).status).toBe(200));
  };
  const texts = () => slack.requests.map(({ body }) => (JSON.parse(body) as { text: string }).text);
  const laterIs = (expected: readonly string[]) =>
    waitFor(() => {
      clock.jump(5_000);
      expect(texts()).toEqual(expected);
    });
  try {
    hub = await start(clock);
    await act("pause");
    await laterIs(["shops: pos 1.0.0 is paused"]);
    await waitFor(async () => {
      const answer = await fetch(`${hub?.url}/api/v1/status`, { headers: { authorization: `Bearer ${token}` } });
      expect(await answer.json()).toMatchObject({
        alerts: { count: 1, first: [{ path: "/rollouts/pos/pos-1", deliveredTo: ["slack"], waitsFor: [] }] },
      });
    });
    await hub.stop();
    clock = new JumpingClock();
    hub = await start(clock);
    await act("resume");
    await laterIs(["shops: pos 1.0.0 is paused", "shops: Resolved: pos 1.0.0 is paused"]);
    expect(slack.requests[0]?.body).toContain("by ada (by the hub's token): &lt;!here&gt;");
  } finally {
    slack.close();
  }
});

test("a pipeline waits for the result of the commit that it pushed", async () => {
  hub = await start();
  const repository = join(dir, "fleet.git");
  const push = (files: Files) => {
    const known = execFileSync("git", ["-C", repository, "show", "main:rollouts/pos.yaml"]).toString();
    commitFiles(repository, "main", { "rollouts/pos.yaml": known, ...files }, "push");
    return execFileSync("git", ["-C", repository, "rev-parse", "main"]).toString().trim();
  };
  const out: string[] = [];
  const print = (words: string) => void out.push(words);
  const world = { folder: dir, now: 0, env: { SKERRY_HUB: hub.url }, print, printError: print };
  const ask = (verb: string, commit: string) => runSkerry(["rollout", verb, "pos", "--commit", commit], world);
  const other = push({ "README.md": "a fleet\n" });
  await waitUntil(async () => {
    expect(await ask("status", other)).toBe(3);
    return out.some((words) => words.startsWith("pos-1 pos 1.0.0"));
  });
  const broken = push({ "rollouts/pos.yaml": "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsoack: 1s\n" });
  expect(await ask("watch", broken)).toBe(1);
  expect(out.at(-1)).toContain('no run starts: schema: unknown key "soack"');
});

test("a hub that cannot start names the cause and leaves nothing open", async () => {
  hub = await start();
  const taken = Number(new URL(hub.url).port);
  config = { ...config, dataDir: join(dir, "second"), http: { host: "127.0.0.1", port: taken } };
  await expect(start()).rejects.toMatchObject({ code: "busy" });
  config = { ...config, assignKey: join(dir, "none") };
  await expect(start()).rejects.toMatchObject({ code: "config", where: join(dir, "none") });
});

test("with `tls` and no other port, a site gets its version, and the doctor finds the hub", async () => {
  const { mqtt: _, ...others } = config;
  const https = { host: "127.0.0.1", port: await freePort() };
  config = { ...others, http: { host: "127.0.0.1" }, tls: { names: ["localhost"], https } };
  expect(await isRunning(config)).toBe(false);
  hub = await start();
  expect(hub).toMatchObject({ url: hub.httpsUrl, mqttUrl: "" });
  expect(await isRunning(config)).toBe(true);
  const proof = { fleet: FLEET, site: "s-1", hub: trustedRoot().document.hubs[0]?.url ?? "", boot: "0123456789abcdef" };
  const site = connect(`mqtts://127.0.0.1:${https.port}`, {
    ca: readFileSync(join(dir, "hub", "tls.pem"), "utf8"),
    password: (number) => connectPassword({ ...proof, number }, keys.report),
  });
  await waitUntil(() => site.version("pos") === "1.0.0");
});

test("over the internet a site proves who it is, and a copy of its password gets nothing", async () => {
  config = { ...config, tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } } };
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const ca = readFileSync(join(dir, "hub", "tls.pem"), "utf8");
  const address = () => `mqtts://127.0.0.1:${new URL(hub?.httpsUrl ?? "").port}`;
  const [{ url: hubUrl } = { url: "-" }] = trustedRoot().document.hubs;
  const passwords: string[] = [];
  const password = (number: number, key = keys.report) => {
    const proof = { fleet: FLEET, site: "s-1", hub: hubUrl, boot: "0123456789abcdef", number };
    passwords.push(connectPassword(proof, key));
    return passwords.at(-1) ?? "";
  };
  const site = connect(address(), { ca, password });
  await waitUntil(() => site.version("pos") === "1.0.0");
  const copy = passwords.at(-1) ?? "";

  const hears = async (given: string) => {
    const heard: string[] = [];
    const ended = Promise.withResolvers<string>();
    const options = { fleet: FLEET, site: "s-1", clock: systemClock, random: Math.random, keepaliveSeconds: 60 };
    const stranger = mqttLink(
      { ...options, url: address(), ca, password: () => given, will: Buffer.of(0), backoff: AT_ONCE },
      {
        onConnect: () => void stranger.publish("up/answer", Buffer.from("no signature")).catch(() => {}),
        onDisconnect: (reason) => ended.resolve(reason),
        onMessage: (kind) => void heard.push(kind),
      },
    );
    const reason = await Promise.race([ended.promise, waitUntil(() => heard.length > 0)]);
    await link?.publish("up/report", Buffer.from("the site is still connected")).catch(() => {});
    const isSiteConnected = link?.connected;
    await stranger.close();
    return { heard, reason, isSiteConnected };
  };
  expect((await hears(copy)).reason).toMatch(/not authorized|bad user ?name/i);
  expect((await hears(password(Date.now() + 1e9, keys.stranger))).reason).toMatch(/not authorized|bad user ?name/i);
  // A hub that was restarted still knows the numbers.
  await link?.close();
  await hub.stop();
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  expect(await hears(copy)).toMatchObject({
    heard: [],
    reason: expect.stringMatching(/not authorized|bad user ?name/i),
  });
});

test("the page names the proxy that opens TLS between a site and the hub", async () => {
  config = { ...config, tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } } };
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const [{ url } = { url: "-" }] = trustedRoot().document.hubs;
  const proof = { fleet: FLEET, site: "s-1", hub: url, boot: "0123456789abcdef" };
  connect(`mqtts://127.0.0.1:${new URL(hub.httpsUrl ?? "").port}`, {
    // The site trusts this certificate, and its root names another one.
    connector: new SiteConnector({}, { hub: { caFile: join(dir, "hub", "tls.pem") } }),
    ca: createAuthority().ca,
    password: (number) => connectPassword({ ...proof, number }, keys.report),
  });
  await waitUntil(async () => (await view()).sites[0]?.proxy === "CN=localhost");
});

test("a hub stops while sites are connected over WebSocket", async () => {
  config = { ...config, tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } } };
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const ca = readFileSync(join(dir, "hub", "tls.pem"), "utf8");
  const [{ url } = { url: "-" }] = trustedRoot().document.hubs;
  const proof = { fleet: FLEET, site: "s-1", hub: url, boot: "0123456789abcdef" };
  const site = connect(`mqtts://127.0.0.1:${new URL(hub.httpsUrl ?? "").port}`, {
    ca,
    password: (number) => connectPassword({ ...proof, number }, keys.report),
  });
  await waitUntil(() => site.version("pos") === "1.0.0");
  await hub.stop();
  hub = null;
  await waitUntil(() => link?.connected === false);
});

test("over the internet people need a token, and the certificate is one that the root can pin", async () => {
  config = {
    ...config,
    http: { ...config.http, tokenFile: join(dir, "token") },
    tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } },
  };
  writeFileSync(join(dir, "token"), "a-long-random-text");
  hub = await start();
  const url = `https://localhost:${new URL(hub.httpsUrl ?? "").port}`;
  const ca = readFileSync(join(dir, "hub", "tls.pem"), "utf8");
  const status = async (path: string, authorization?: string) => {
    const client = new HttpClient({ url, ca, idleTimeoutMs: PATIENCE_MS, ...(authorization && { authorization }) });
    const response = await client.request({ url: url + path, maxBytes: 1e6, expects: [401] });
    await readBody(response);
    client.close();
    return response.status;
  };
  const basic = `Basic ${Buffer.from("ann:a-long-random-text").toString("base64")}`;
  expect(await Promise.all(["/", "/api/v1/fleet", "/api/v1/stream"].map((path) => status(path)))).toEqual([
    401, 401, 401,
  ]);
  expect(await Promise.all([status("/livez"), status("/", basic), status("/api/v1/fleet", basic)])).toEqual([
    200, 200, 200,
  ]);
});

test("a site downloads what the fleet repository has from the hub itself, with its report key", async () => {
  config = { ...config, tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } } };
  hub = await start();
  const open = (key: PrivateKey) =>
    httpMirrorSource({
      url: `${hub?.httpsUrl}/mirror`,
      pins: readFileSync(join(dir, "hub", "tls.pem"), "utf8"),
      login: (nonce, host) => siteAuthorization({ fleet: FLEET, site: "s-1", host, nonce }, key),
    });
  const mirror = open(keys.report);
  const stranger = open(keys.stranger);
  try {
    await waitUntil(async () => (await view()).sites.length === 1);
    const newest = async () => (await mirror.versions((await mirror.heads()).get("bundles/pos") ?? ""))[0];
    // A new hub takes sites while it fills its mirror.
    await waitFor(async () => expect([...(await mirror.heads()).keys()]).toContain("bundles/pos"));
    const heads = await mirror.heads();
    expect(await mirror.roots(heads.get("trust") ?? "", 0)).toEqual([ROOT]);
    await waitFor(async () => expect(await mirror.record("", "s-1")).toEqual(signedSite()));
    const { document, files } = signedBundle();
    const first = await newest();
    if (first === undefined) throw new Error("no version");
    expect(await mirror.manifest(first)).toEqual(document);
    const { files: signed } = JSON.parse(document.body.toString()) as BundleManifest;
    const received = new Map<string, Uint8Array>();
    for await (const { path, bytes } of mirror.blobs(first, signed)) received.set(path, bytes);
    expect(received).toEqual(files);
    await expect(stranger.heads()).rejects.toThrow("the hub does not know the report key of this site");

    // One file is not the signed one, so that version is left out.
    const damaged = signedBundle({ version: "1.1.0", seq: 2 });
    const bad = { ...filesOfBundle(damaged), [`files/${signed[0]?.path}`]: "{}" };
    commitFiles(join(dir, "fleet.git"), "bundles/pos", bad, "1.1.0");
    commitFiles(
      join(dir, "fleet.git"),
      "bundles/pos",
      filesOfBundle(signedBundle({ version: "1.2.0", seq: 3 })),
      "1.2.0",
    );
    await waitUntil(async () => (await newest())?.version === "1.2.0");
    const versions = await mirror.versions((await mirror.heads()).get("bundles/pos") ?? "");
    expect(versions.map(({ version }) => version)).toEqual(["1.2.0", "1.0.0"]);

    const retired = signedFiles("sites/s-1.json", signedSite({ number: 2, retired: true }));
    commitFiles(join(dir, "fleet.git"), recordBranch(sha256Hex(Buffer.from("s-1"))), retired, "close s-1");
    await waitFor(() => expect(mirror.heads()).rejects.toThrow("the hub does not know the report key of this site"));
  } finally {
    await mirror.close();
    await stranger.close();
  }
});

test("a site that is retired loses its connection, and cannot connect again", async () => {
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const site = connect(hub.mqttUrl);
  await waitUntil(() => site.acks.length > 0);
  const retired = signedFiles("sites/s-1.json", signedSite({ number: 2, retired: true }));
  commitFiles(join(dir, "fleet.git"), recordBranch(sha256Hex(Buffer.from("s-1"))), retired, "close s-1");
  await waitUntil(async () => (await view()).sites[0]?.state === "retired");
  await expect(site.report()).rejects.toMatchObject({ code: "unreachable" });
  await expect(connectAsync(hub.mqttUrl, { clientId: "s-1", reconnectPeriod: 0 })).rejects.toThrow("Not authorized");
});

test("a used password is refused after a restart of the hub, and a new start of the agent is not", async () => {
  hub = await start();
  await waitUntil(async () => (await view()).sites.length === 1);
  const address = trustedRoot().document.hubs[0]?.url ?? hub.mqttUrl;
  const password = (boot: string, number: number) =>
    connectPassword({ fleet: FLEET, site: "s-1", hub: address, boot: boot.repeat(16), number }, keys.report);
  const site = connect(hub.mqttUrl, { password: () => password("a", 7) });
  await waitUntil(() => site.acks.length > 0);
  await link?.close();
  await hub.stop();
  hub = await start();
  const copy = { clientId: "s-1", username: "s-1", password: password("a", 7), reconnectPeriod: 0 };
  await expect(connectAsync(hub.mqttUrl, copy)).rejects.toThrow("Bad username or password");
  const restarted = connect(hub.mqttUrl, { password: () => password("b", 1) });
  await waitUntil(() => restarted.acks.length > 0);
});

test("a hub without its database is not ready and lets its sites go, until it is back", NEEDS_POSTGRES, async () => {
  const server = await PostgresServer.start(["fsync=off"]);
  onTestFinished(() => server.remove());
  config = { ...config, store: { postgres: await server.database("hub") } };
  const clock = new JumpingClock();
  hub = await start(clock);
  const { url, mqttUrl } = hub;
  const status = async (path: string) => (await fetch(url + path)).status;
  let number = 0;
  const connectSite = () => {
    number += 1;
    const login = { clientId: "s-1", username: "s-1", password: passwordOf(number) };
    return connectAsync(mqttUrl, { ...login, reconnectPeriod: 0 }, false);
  };
  await waitUntil(async () => (await view()).runs.length === 1);
  const site = await connectSite();
  await server.end();
  clock.jump(15_000);
  await waitUntil(() => !site.connected);
  expect(await Promise.all(["/livez", "/readyz", "/api/v1/events"].map(status))).toEqual([200, 503, 503]);
  await expect(connectSite()).rejects.toThrow();
  const metrics = samplesOf(await (await fetch(`${url}/metrics`)).text());
  expect(metrics.get("skerry_hub_commits_failed_total")).toBeGreaterThan(0);
  expect(metrics.get('skerry_hub_problem{of="database"}')).toBe(1);
  expect((await view()).problems).toMatchObject([{ code: "database" }]);
  const local = { ...config, http: { ...config.http, port: Number(new URL(url).port) } };
  expect((await askForDependencies(local))[0]).toMatchObject({ name: "database", state: "failed" });
  expect(await status("/doctor")).toBe(404);
  await server.begin();
  clock.jump(5_000);
  await waitUntil(async () => (await status("/readyz")) === 200);
  await (await connectSite()).endAsync();
});

test("new tokens in their files count without a restart: for Git, the API and the webhook", async () => {
  const [old, next, tokenFile] = ["the-expired-long-token", "the-next-long-token", join(dir, "token")];
  await git.stop();
  git = await startGitServer({ root: dir, allowed: [`Bearer ${next}`] });
  writeFileSync(tokenFile, old);
  const http = { ...config.http, tokenFile, hookSecretFile: tokenFile };
  config = { ...config, repository: { git: `${git.url}/fleet.git`, tokenFile }, http };
  hub = await start();
  const { url } = hub;
  await waitUntil(async () => (await (await fetch(`${url}/api/v1/events`)).text()).includes("access denied"));
  expect((await view()).problems).toEqual([{ code: "repository", message: expect.stringContaining("access denied") }]);
  writeFileSync(tokenFile, next);
  await waitUntil(async () => (await view()).runs.length === 1);
  const answers = async (token: string) => [
    (await fetch(`${url}/api/v1/me`, { headers: { authorization: `Bearer ${token}` } })).status,
    (await fetch(`${url}/hooks/git`, { method: "POST", headers: { "x-gitlab-token": token } })).status,
  ];
  expect(await answers(old)).toEqual([401, 401]);
  expect(await answers(next)).toEqual([200, 202]);
});

test("a hub that cannot connect to its external broker says so, with the reason", async () => {
  config = { ...config, broker: { url: `mqtt://127.0.0.1:${await freePort()}` } };
  hub = await start();
  const item = {
    title: "The hub or its sites cannot connect to the MQTT broker",
    reason: expect.stringContaining("ECONNREFUSED"),
  };
  await waitFor(async () => expect(attentionOf(await view())[0]).toMatchObject(item));
});

test("a hub says that its database file is gone, until the file is back", async () => {
  hub = await start();
  const [file, elsewhere] = [join(config.dataDir, "hub.db"), join(dir, "moved.db")];
  const titles = async () => attentionOf(await view()).map(({ title }) => title);
  const gone = "The hub's database file is gone";
  renameSync(file, elsewhere);
  expect((await titles())[0]).toBe(gone);
  writeFileSync(file, "");
  expect(await titles()).toContain(gone);
  renameSync(elsewhere, file);
  expect(await titles()).not.toContain(gone);
});

test("a hub says that main was rewritten, and follows it all the same", async () => {
  hub = await start();
  await waitFor(async () => expect((await view()).runs).toHaveLength(1));
  const rollout = "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: []\n";
  commitFiles(join(dir, "fleet.git"), "main", { "rollouts/pos.yaml": rollout }, "rewritten", true);
  await waitFor(async () => expect((await view()).runs.at(-1)).toMatchObject({ id: "pos-2", blockers: [] }));
  expect((await view()).findings).toContainEqual(expect.objectContaining({ cause: "history-lost", part: "main" }));
});
