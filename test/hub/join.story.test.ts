import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { HubConfig } from "../../hub/config.ts";
import { type RunningHub } from "../../hub/process/run-hub.ts";
import { type JoinList, joinBatchView, joinList } from "../../shared/contract/api/joins.ts";
import { problem } from "../../shared/contract/api/verb.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { type JoinStatement, joinAnswer } from "../../shared/contract/messages/join.ts";
import { fromRelay, trustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { joinRequestFor, joinToken, joinTokenHash, openJoinRequest } from "../../shared/crypto/join-secret.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { HttpClient, readBody } from "../../shared/http/http-client.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { extendRootChain } from "../../shared/verify/root-chain.ts";
import { verifyOwnSiteRecord } from "../../shared/verify/site-record.ts";
import { commitFiles, createRepository } from "../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../lab/git/server.ts";
import { keys, line, signedFiles, signedRoot, signedSite } from "../support/fleet.ts";
import { PATIENCE_MS, waitUntil } from "../support/wait.ts";
import { configureHub, startWholeHub } from "./whole-hub.ts";

const [ROOT, ROOT_2] = [signedRoot(), signedRoot({ number: 2 })];
const DIGEST = sha256Hex(ROOT.body);
const SECRET = Buffer.alloc(32, 7).toString("base64url");
const BOX = `age1${"q".repeat(58)}`;
const TOKEN = "a-long-random-text";
const UNTIL = "2099-01-31T12:00:00Z";

let dir: string;
let git: GitServer;
let config: HubConfig;
let hub: RunningHub;
let client: HttpClient;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), "skerry-join-"));
  const repository = createRepository(dir, "fleet.git");
  commitFiles(
    repository,
    "trust",
    { ...signedFiles("root/1.json", ROOT), ...signedFiles("root/2.json", ROOT_2) },
    "roots",
  );
  commitFiles(repository, "main", { "README.md": "a fleet\n" }, "begin");
  git = await startGitServer({ root: dir });
  writeFileSync(join(dir, "token"), TOKEN);
  config = {
    ...configureHub(dir, git),
    http: { host: "127.0.0.1", port: 0, tokenFile: join(dir, "token") },
    tls: { names: ["localhost"], https: { host: "127.0.0.1", port: 0 } },
  };
  await start();
});

afterEach(async () => {
  client.close();
  await hub.stop();
  await git.stop();
  rmSync(dir, { recursive: true, force: true });
});

async function start(): Promise<void> {
  hub = await startWholeHub(dir, config);
  const url = `https://localhost:${new URL(hub.httpsUrl ?? "").port}`;
  client = new HttpClient({ url, ca: readFileSync(join(dir, "hub", "tls.pem"), "utf8"), idleTimeoutMs: PATIENCE_MS });
}

/** As a machine, over TLS. */
async function request(path: string, body?: object, headers: Record<string, string> = {}) {
  const url = `https://localhost:${new URL(hub.httpsUrl ?? "").port}${path}`;
  const sent = body === undefined ? {} : { method: "POST" as const, body: Buffer.from(JSON.stringify(body)) };
  const response = await client.request({ url, ...sent, headers, maxBytes: 1e6, expects: [401, 403] });
  return { status: response.status, headers: response.headers, text: Buffer.from(await readBody(response)).toString() };
}

function statementOf(of: PrivateKey, more: Partial<JoinStatement> = {}): JoinStatement {
  const machine = { agent: "0.2.0", hostname: "box", serial: "5CD1234", reportKey: line(of), box: BOX };
  return { fleet: "shops", batch: "stores-7", root: DIGEST, site: "s-1", ...machine, ...more };
}

async function ask(statement: JoinStatement, secret = SECRET) {
  const key = statement.reportKey === line(keys.report) ? keys.report : keys.stranger;
  const headers = { authorization: `Bearer ${joinToken(secret)}` };
  const { status, text } = await request("/join", joinRequestFor(statement, key, secret), headers);
  if (status === 200) return validate(joinAnswer, JSON.parse(text), "answer");
  const { code, detail, fix } = JSON.parse(text) as { code: string; detail: string; fix: string };
  return { status, code, detail, fix };
}

/** As an operator. */
async function people(method: string, path: string, body?: object): Promise<unknown> {
  const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  const response = await fetch(`${hub.url}${path}`, { method, headers, ...sent });
  const json: unknown = await response.json();
  return response.ok ? json : validate(problem, json, "answer").code;
}

const BATCH = {
  name: "stores-7",
  until: UNTIL,
  tokens: [{ hash: joinTokenHash(joinToken(SECRET)), limit: 1 }],
  who: "ada",
};

async function list(): Promise<JoinList> {
  return validate(joinList, await people("GET", "/api/v1/joins"), "joins");
}

test("a machine joins with a join file: it waits for its signed record, also over a restart, and gets the trust documents", async () => {
  await waitUntil(async () => (await request("/roots")).status === 200);
  expect(await ask(statementOf(keys.report))).toMatchObject({ status: 401, code: "unknown-token" });
  const created = validate(joinBatchView, await people("POST", "/api/v1/joins", BATCH), "batch");
  expect(created).toMatchObject({ createdBy: "ada (by the hub's token)", limit: 1, asked: 0, waiting: 0 });
  expect(await people("POST", "/api/v1/joins", BATCH)).toEqual(created);
  expect(await people("POST", "/api/v1/joins", { ...BATCH, until: "2098-01-31T12:00:00Z" })).toBe("conflict");

  const statement = statementOf(keys.report);
  expect(await ask(statement)).toEqual({ state: "waiting" });
  expect(await ask(statementOf(keys.stranger))).toMatchObject({
    status: 403,
    code: "limit-reached",
    detail: "another machine has used this join file, and it is for one machine",
  });
  await hub.stop();
  client.close();
  await start();
  const { batches, requests } = await list();
  expect(batches).toMatchObject([{ name: "stores-7", asked: 1, waiting: 1 }]);
  expect(requests).toMatchObject([{ batch: "stores-7", address: "127.0.0.1" }]);
  expect(requests.map(({ request }) => openJoinRequest(request, SECRET))).toEqual([statement]);

  const record = signedSite({ box: BOX });
  commitFiles(
    join(dir, "fleet.git"),
    recordBranch(sha256Hex(Buffer.from("s-1"))),
    signedFiles("sites/s-1.json", record),
    "s-1",
  );
  await waitUntil(async () => {
    const answer = await ask(statement);
    return "state" in answer && answer.state === "accepted";
  });
  const answer = await ask(statement);
  if (!("trust" in answer) || answer.trust.record === undefined) throw new Error("not accepted");
  // The machine knows only the digest of the root, and verifies everything itself.
  const { newRoots, refused } = extendRootChain(new Map(), answer.trust.roots.map(fromRelay), DIGEST);
  expect([newRoots.map(({ root }) => root.document.number), refused]).toEqual([[1, 2], null]);
  const self = { site: "s-1", reportKey: line(keys.report), box: BOX, accepted: null };
  const root = newRoots[1]?.root;
  expect(root && verifyOwnSiteRecord(fromRelay(answer.trust.record), self, root).id).toBe("s-1");
  expect(await list()).toMatchObject({ batches: [{ asked: 1, waiting: 0 }], requests: [] });

  expect(await people("DELETE", "/api/v1/joins/stores-7?who=ada")).toMatchObject({
    revoked: { by: "ada (by the hub's token)" },
  });
  expect(await people("DELETE", "/api/v1/joins/stores-8?who=ada")).toBe("not-found");
  expect(await ask(statementOf(keys.stranger))).toMatchObject({ status: 403, code: "revoked" });
  const { events } = (await people("GET", "/api/v1/events")) as { events: { words: string }[] };
  expect(
    events
      .map(({ words }) => words)
      .filter((words) => words.includes("join"))
      .toReversed(),
  ).toEqual([
    `ada (by the hub's token) created join batch stores-7 for 1 machine, valid until ${UNTIL}`,
    "machine box at 127.0.0.1 may not join with batch stores-7: another machine has used this join file, and it is for one machine",
    "s-1 joined with a join file of batch stores-7: machine box",
    "ada (by the hub's token) revoked join batch stores-7",
    expect.stringContaining("may not join with batch stores-7: the join file is not valid any more"),
  ]);
});

test("without a login, machines get the chain of roots and may ask to join, and see nothing else", async () => {
  await waitUntil(async () => (await request("/roots?from=2")).status === 200);
  const numbers = async (query: string) => {
    const { roots } = validate(trustMessage, JSON.parse((await request(`/roots${query}`)).text), "roots");
    return roots.map(({ body }) => (JSON.parse(body) as { number: number }).number);
  };
  expect([await numbers(""), await numbers("?from=1"), await numbers("?from=2")]).toEqual([[1, 2], [1, 2], [2]]);
  expect((await request("/roots?from=3")).status).toBe(404);
  const { etag = "" } = (await request("/roots")).headers;
  expect((await request("/roots", undefined, { "if-none-match": etag })).status).toBe(304);
  const { batch: _batch, ...statement } = statementOf(keys.report);
  const guest = joinRequestFor(statement, keys.report);
  expect((await request("/join", guest)).text).toBe('{"state":"waiting"}');
  expect((await list()).requests).toMatchObject([{ batch: null, request: guest }]);
  const ofAnother = await request("/join", joinRequestFor(statement, keys.stranger));
  expect([ofAnother.status, ofAnother.text]).toEqual([400, expect.stringContaining("not signed with the report key")]);
  expect((await request("/api/v1/joins")).status).toBe(401);
  expect((await request("/api/v1/joins", BATCH)).status).toBe(401);
});
