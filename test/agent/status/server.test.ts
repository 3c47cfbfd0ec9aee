import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { fetchStatus, requestPull, socketPath } from "../../../agent/status/client.ts";
import { isLocalHost, serveStatus } from "../../../agent/status/server.ts";
import { AppError } from "../../../shared/errors.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { siteAt } from "./sample.ts";

const visit = () => ({ waitsFor: "", atMostMs: 0 });

interface Answer {
  status: number;
  headers: Record<string, unknown>;
  body: string;
}

/** Serves a site at a free port, and records what is done to it. */
async function servedSite() {
  const dataDir = dirname(temporaryFile("x"));
  const actions: unknown[] = [];
  let full = false;
  let broken = false;
  const at = await new Promise<{ port: number; close: () => void }>((resolve) => {
    const close = serveStatus(
      {
        status: () => {
          if (broken) throw new AppError("storage", "the database is gone");
          return siteAt();
        },
        metrics: () => "skerry_agent_held 0\n",
        hold: (ask) => {
          if (full) throw new AppError("storage", "the disk is full");
          actions.push(ask);
        },
        release: () => actions.push("release"),
        pull: () => actions.push("pull"),
        visit,
        clock: systemClock,
        log: {
          ...quiet,
          info: (fields) => {
            const { at } = fields as { at: string | { port: number } };
            if (typeof at === "object") resolve({ port: at.port, close: () => close() });
          },
        },
      },
      { listen: "127.0.0.1:0", socket: socketPath(dataDir) },
    );
  });
  onTestFinished(at.close);
  const ask = (method: string, path: string, headers: Record<string, string> = {}, body = ""): Promise<Answer> =>
    new Promise((resolve, reject) => {
      const asking = request({ port: at.port, host: "127.0.0.1", method, path, headers, agent: false }, (answer) => {
        let text = "";
        answer.on("data", (chunk) => {
          text += String(chunk);
        });
        answer.once("end", () => resolve({ status: answer.statusCode ?? 0, headers: answer.headers, body: text }));
      });
      asking.once("error", reject);
      asking.end(body);
    });
  return {
    dataDir,
    port: at.port,
    actions,
    ask,
    fill: () => {
      full = true;
    },
    break: () => {
      broken = true;
    },
    close: at.close,
  };
}

/** Over plain HTTP, a browser sends no `Sec-Fetch-Site`. */
const PHONE = { host: "192.168.1.7:9464", origin: "http://192.168.1.7:9464" };

describe("the site page over HTTP", () => {
  it("serves page, status and metrics, which no cache keeps", async () => {
    const { ask } = await servedSite();
    const page = await ask("GET", "/?x");
    expect([page.status, page.headers["cache-control"], page.headers["content-type"]]).toEqual([
      200,
      "no-store",
      "text/html; charset=utf-8",
    ]);
    expect(page.headers["content-security-policy"]).toMatch(
      /^default-src 'none'; style-src 'sha256-[^']+'; script-src/,
    );
    expect(JSON.parse((await ask("GET", "/status.json")).body)).toEqual(siteAt());
    expect(await ask("GET", "/livez")).toMatchObject({ status: 200, body: "ok\n" });
    expect(await ask("GET", "/metrics")).toMatchObject({
      headers: { "content-type": "text/plain; version=0.0.4; charset=utf-8" },
      body: "skerry_agent_held 0\n",
    });
  });

  // Only Linux gives a machine more than one loopback address.
  it.runIf(process.platform === "linux")("in a Pod, takes a form only through a forwarded port", async () => {
    const { port, ask, actions } = await servedSite();
    vi.stubEnv("KUBERNETES_SERVICE_HOST", "kubernetes.test");
    onTestFinished(() => void vi.unstubAllEnvs());
    const headers = { "sec-fetch-site": "same-origin" };
    const form = { port, host: "127.0.0.1", method: "POST", path: "/hold", headers, agent: false };
    const ofOtherPod = request({ ...form, localAddress: "127.0.0.2" }).end();
    const [answer] = (await once(ofOtherPod, "response")) as [IncomingMessage];
    expect([answer.resume().statusCode, actions]).toEqual([403, []]);
    expect((await ask("POST", "/hold", headers)).status).toBe(303);
  });

  it("holds and releases updates by its own form", async () => {
    const { ask, actions } = await servedSite();
    const held = await ask("POST", "/hold", { "sec-fetch-site": "same-origin" }, "reason=a+sale&for=2h");
    expect([held.status, held.headers["location"]]).toEqual([303, "/"]);
    await ask("POST", "/hold", PHONE, "for=never");
    await ask("POST", "/release", PHONE);
    expect(actions).toEqual([{ reason: "a sale", forMs: 7_200_000 }, { reason: "", forMs: null }, "release"]);
  });

  it.each([
    ["a form from no page", "/hold", {}, "reason=x", 403],
    ["a page at another address", "/hold", { ...PHONE, origin: "http://192.168.1.7:8080" }, "", 403],
    ["a page that hides its address", "/hold", { ...PHONE, origin: "null" }, "", 403],
    ["a foreign web site", "/release", { "sec-fetch-site": "cross-site" }, "", 403],
    ["a foreign host name", "/hold", { host: "evil.example.com" }, "", 421],
    ["a form that is too long", "/hold", {}, `reason=${"x".repeat(10_000)}`, 413],
    ["a request that only commands may send", "/pull", {}, "", 404],
    ["a request for a signed report", "/visit", {}, "", 404],
  ])("refuses %s", async (_title, path, headers, body, status) => {
    const { ask, actions } = await servedSite();
    const answer = await ask(
      "POST",
      path,
      { ...(status === 403 ? {} : PHONE), ...headers } as Record<string, string>,
      body,
    );
    expect([answer.status, actions]).toEqual([status, []]);
  });

  it("answers to local names only", async () => {
    const { ask } = await servedSite();
    expect((await ask("GET", "/", { host: "evil.example.com" })).status).toBe(421);
    expect((await ask("DELETE", "/")).status).toBe(404);
  });

  it("keeps the agent running where the status cannot be read, or where it cannot listen", async () => {
    const { ask, break: breakDatabase } = await servedSite();
    breakDatabase();
    expect(await ask("GET", "/")).toMatchObject({ status: 500, body: "storage: the database is gone\n" });
    expect((await ask("GET", "/livez")).status).toBe(200);
    const warned: string[] = [];
    const deps = {
      clock: systemClock,
      log: { ...quiet, warn: (_: object, words: string) => warned.push(words) },
    };
    const none = { status: () => siteAt(), metrics: () => "", hold() {}, release() {}, pull() {}, visit };
    serveStatus({ ...none, ...deps }, { listen: "127.0.0.1:99999", socket: "/dev/null/local/agent.sock" })();
    expect(warned).toEqual(["cannot listen; trying again", "cannot listen; trying again"]);
  });

  it("shows the error of the disk where a hold cannot be stored", async () => {
    const { ask, fill } = await servedSite();
    fill();
    const { status, body } = await ask("POST", "/hold", PHONE);
    expect(status).toBe(500);
    expect(body).toMatch(/Nothing was changed: storage: the disk is full.*Hold updates/s);
  });
});

describe("the socket of the data folder", () => {
  it("answers commands of users who may read the folder", async () => {
    const { dataDir, actions } = await servedSite();
    expect(await fetchStatus(dataDir)).toEqual(siteAt());
    expect(await requestPull(dataDir)).toBe(true);
    expect(actions).toEqual(["pull"]);
    expect(statSync(dirname(socketPath(dataDir))).mode & 0o077).toBe(0);
  });

  it("does not answer where no agent runs", async () => {
    expect(await fetchStatus("/nowhere")).toBeNull();
    const { dataDir, close } = await servedSite();
    close();
    expect(await fetchStatus(dataDir)).toBeNull();
    writeFileSync(join(dirname(socketPath(dataDir)), "other"), "x");
    expect(readFileSync(join(dirname(socketPath(dataDir)), "other"), "utf8")).toBe("x");
  });
});

it.each([
  ["127.0.0.1:9464", true],
  ["[::1]:9464", true],
  ["10.42.0.7:9464", true],
  ["localhost", true],
  ["till-box", true],
  ["till-box.local:9464", true],
  ["skerry-agent.skerry-system.svc:9464", true],
  ["evil.example.com:9464", false],
  ["127.0.0.1.nip.io", false],
  ["svc.evil.com", false],
  ["", false],
  [undefined, false],
])("%s is a local host name: %s", (host, isLocal) => {
  expect(isLocalHost(host)).toBe(isLocal);
});
