/** What commands say while the hub restarts, fails over, or dies with a request. */
import { once } from "node:events";
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { findHub } from "../../cli/login/find-hub.ts";
import { runSkerry } from "../../cli/program.ts";
import type { Api } from "../../hub/http/server.ts";
import { rollingHub, type ScriptedHub } from "../hub/http/hub.ts";
import { startApi } from "../hub/http/start-api.ts";
import { NOW, seen } from "../hub/views/sample.ts";
import { PATIENCE_MS, waitUntil } from "../support/wait.ts";

const TOKEN = "a-long-random-word";
type Handler = (incoming: IncomingMessage, response: ServerResponse) => void;

let hub: ScriptedHub;
let api: Api;
/** Commands reach the hub through this load balancer. */
let balancer: Server;
let handle: Handler;

/** Passes the request on, and gives the hub's answer to `onAnswer`. */
function forward(incoming: IncomingMessage, onAnswer: (answer: IncomingMessage) => void): void {
  const { method, headers, url } = incoming;
  incoming.pipe(request(api.url + url, { method, headers }, onAnswer));
}

const pass: Handler = (incoming, response) =>
  forward(incoming, (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers)));

const OUTAGES: Record<string, Handler> = {
  "the connection breaks": ({ socket }) => socket.destroy(),
  "the load balancer answers 502": (_, response) => response.writeHead(502).end("<h1>Bad Gateway</h1>"),
  "the load balancer answers 503 in JSON": (_, response) => response.writeHead(503).end('{"message":"no server"}'),
};

beforeEach(async () => {
  hub = rollingHub();
  hub.show({ rollouts: [{ name: "pos", commit: "c1", sha256: "h", version: "1.2.0", refused: null }] });
  api = await startApi(hub, { token: TOKEN });
  handle = pass;
  balancer = createServer((incoming, response) => handle(incoming, response));
  await once(balancer.listen(0, "127.0.0.1"), "listening");
});
afterEach(async () => {
  balancer.close().closeAllConnections();
  await api.stop();
});

function balancerUrl(): string {
  return `http://127.0.0.1:${(balancer.address() as AddressInfo).port}`;
}

function skerry(line: string): { out: string[]; err: string[]; code: Promise<number> } {
  const out: string[] = [];
  const err: string[] = [];
  const code = runSkerry(line.split(" "), {
    folder: tmpdir(),
    now: 0,
    env: { SKERRY_HUB: balancerUrl(), SKERRY_TOKEN: TOKEN },
    print: (text) => out.push(text),
    printError: (text) => err.push(text),
  });
  return { out, err, code };
}

function completeRun(): void {
  hub.show({
    runs: hub.read().runs.map(({ run }) => seen({ ...run, phase: { kind: "completed", at: NOW } })),
  });
}

describe.each(Object.entries(OUTAGES))("if %s", (_, fail) => {
  test("a watch goes on, and ends with the result of the run", async () => {
    const { out, err, code } = skerry("rollout watch pos");
    await waitUntil(() => out.length > 0);
    handle = fail;
    await waitUntil(() => err.length > 0);
    completeRun();
    handle = pass;
    expect(await code).toBe(0);
    expect(err).toEqual([expect.stringMatching(/^waiting: cannot reach the hub: .*keeps trying$/)]);
  });

  test("a watch that reaches its timeout does not call the run stopped", async () => {
    handle = fail;
    const { out, code } = skerry("rollout watch pos --timeout 1s");
    expect(await code).toBe(3);
    expect(out).toEqual(["the hub does not answer, so the state of the run is unknown"]);
  });

  test("a command that the hub has carried out says that its outcome is unknown", async () => {
    let status: number | undefined;
    handle = (incoming, response) => {
      if (incoming.method === "GET") return pass(incoming, response);
      forward(incoming, (answer) => {
        status ??= answer.resume().statusCode;
        fail(incoming, response);
      });
    };
    const { err, code } = skerry("fleet pause --reason test --who ada");
    expect([await code, status]).toEqual([1, 200]);
    expect(err.join()).toContain("It is unknown whether the hub has carried out the command");
  });

  test("a command that was never sent has certainly failed", async () => {
    handle = fail;
    const { err, code } = skerry("fleet pause --reason test --who ada");
    expect(await code).toBe(1);
    expect(err.join()).toMatch(/^unreachable: cannot reach the hub: (?!.*unknown)/);
  });
});

test("a watch does not wait for an error that only a person can mend", async () => {
  const { err, code } = skerry("rollout watch nothing");
  expect([await code, err]).toEqual([1, [expect.stringMatching(/^not-found: /)]]);
});

test("after a failover, a ready hub is preferred to an earlier address without one", async () => {
  handle = (_, response) => response.writeHead(503).end("no server");
  const candidates = [balancerUrl(), api.url].map((url) => ({ server: { url, idleTimeoutMs: PATIENCE_MS } }));
  expect((await findHub(candidates, new AbortController().signal)).server.url).toBe(api.url);
});
