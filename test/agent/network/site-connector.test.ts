import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { pipeline } from "node:stream";
import * as tls from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { SiteConnector } from "../../../agent/network/site-connector.ts";
import type { Connector, OpenConnection } from "../../../shared/http/connect.ts";
import type { ExpectedServer } from "../../../shared/http/verified-connection.ts";
import { type KeyAndCertificate, selfSigned } from "../../../shared/tls/certificate.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { startProxy } from "../../lab/git/proxy.ts";
import { freePort } from "../../support/free-port.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { PATIENCE_MS } from "../../support/wait.ts";

const HERE = ["127.0.0.1"] as const;
const LONG_AGO = { from: new Date("2001-01-01"), until: new Date("2002-01-01") };
const hub = selfSigned(HERE, Date.now());
const company = createAuthority("Company");
const withCompany = new SiteConnector({}, {}, { ca: company.ca });

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Connects to a new server that shows this certificate. */
async function reach(
  connector: Connector,
  shown: KeyAndCertificate,
  expected: ExpectedServer = { pins: hub.cert },
): Promise<OpenConnection> {
  const host = await listening(tls.createServer(shown, (socket) => socket.on("error", () => {}).resume()));
  const connection = await connector.connect(new URL(`https://${host}`), { ...expected, silenceMs: PATIENCE_MS });
  connection.socket.destroy();
  return connection;
}

async function proxyThatAnswers(head: string): Promise<SiteConnector> {
  const server = createServer((socket) =>
    socket.on("error", () => {}).once("data", () => socket.end(`HTTP/1.1 ${head}\r\n\r\n`)),
  );
  return new SiteConnector({ HTTPS_PROXY: await listening(server) });
}

test("a company's CA is trusted in addition to the pin, and to the CA of a source", async () => {
  expect((await reach(withCompany, hub)).inspectedBy).toBeUndefined();
  expect((await reach(withCompany, company.issue(HERE))).inspectedBy).toBe("CN=Company");
  const ofSource = createAuthority("Git");
  for (const issuer of [company, ofSource]) await reach(withCompany, issuer.issue(HERE), { ca: ofSource.ca });
});

test("it is added to the public authorities, which still cannot vouch for a pinned hub", async () => {
  const [before, everybody, own] = [tls.getCACertificates(), createAuthority("Public"), createAuthority("Own")];
  tls.setDefaultCACertificates([everybody.ca]);
  onTestFinished(() => tls.setDefaultCACertificates(before));
  const connector = new SiteConnector({}, {}, { ca: own.ca });
  expect((await reach(connector, everybody.issue(HERE), { pins: "" })).inspectedBy).toBeUndefined();
  expect((await reach(connector, own.issue(HERE), { pins: "" })).inspectedBy).toBe("CN=Own");
  for (const ca of [own.ca, "none", "", "no certificate"])
    await expect(reach(new SiteConnector({}, {}, { ca }), everybody.issue(HERE))).rejects.toMatchObject({
      code: "signature",
    });
});

test.each([
  ["is for another host", company.issue(["other.test"])],
  ["has expired", company.issue(HERE, LONG_AGO)],
  ["only claims the company as its issuer", createAuthority("Company").issue(HERE)],
])("it does not admit a certificate that %s", async (_what, shown) => {
  for (const pins of [hub.cert, ""])
    await expect(reach(withCompany, shown, { pins })).rejects.toMatchObject({ code: "signature" });
});

test("`hub.caFile` adds pins for the hub only, and its last content counts while it is missing or empty", async () => {
  const caFile = temporaryFile("proxy.pem");
  writeFileSync(caFile, company.ca);
  const connector = new SiteConnector({}, { hub: { caFile } });
  await reach(connector, hub);
  await expect(reach(connector, company.issue(HERE), {})).rejects.toThrow("not trusted");
  rmSync(caFile);
  await reach(connector, company.issue(HERE, LONG_AGO));
  writeFileSync(caFile, "");
  await reach(connector, company.issue(HERE));
  writeFileSync(caFile, createAuthority("Next").ca);
  await expect(reach(connector, company.issue(HERE))).rejects.toThrow("not trusted");
});

test.each([
  ["50%off", "50%off"],
  ["50%25off%231", "50%off#1"],
  ["a@b:ü%", "a@b:ü%"],
  ["12\\3/4?5#6", "12\\3/4?5#6"],
])("the password %s in a proxy's address means %s", async (written, meant) => {
  const { url, stop } = await startProxy(`till:${meant}`);
  onTestFinished(stop);
  const { host } = new URL(url);
  expect((await reach(new SiteConnector({ HTTPS_PROXY: `http://till:${written}@${host}` }), hub)).proxy).toBe(host);
});

test.each([
  "HTTP/1.0 200 OK\n\n",
  "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nTransfer-Encoding: chunked\r\n\r\n",
  "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nContent-Length: 0\r\n\r\n",
  "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200\r\n\r\n",
])("the answer %j opens a tunnel, as it does for curl", async (answer) => {
  const server = createServer((socket) =>
    socket.once("data", (request) => {
      const [, port] = /^CONNECT 127.0.0.1:(\d+) HTTP/.exec(String(request)) ?? [];
      socket.write(answer);
      pipeline(socket, connect(Number(port), "127.0.0.1"), socket, () => {});
    }),
  );
  const host = await listening(server);
  expect((await reach(new SiteConnector({ HTTPS_PROXY: host }).withoutFallback(), hub)).proxy).toBe(host);
});

test("a server that is no HTTP proxy is named at once", async () => {
  const host = await listening(
    createServer((socket) =>
      socket
        .on("error", () => {})
        .resume()
        .write("SSH-2.0-box\r\n"),
    ),
  );
  const connector = new SiteConnector({ HTTPS_PROXY: host }).withoutFallback();
  await expect(reach(connector, hub)).rejects.toThrow("does not answer like an HTTP proxy");
});

test("each new connection follows the settings, and the environment where they say nothing", async () => {
  const [first, second] = [await startProxy(), await startProxy()];
  for (const { stop } of [first, second]) onTestFinished(stop);
  const connector = new SiteConnector({ HTTPS_PROXY: first.url });
  for (const [settings, used] of [
    [{ proxy: second.url }, second],
    [{ proxy: "none" }],
    [{ noProxy: "127.0.0.0/8" }],
    [{}, first],
  ] as const) {
    connector.use(settings);
    expect((await reach(connector, hub)).proxy).toBe(used && new URL(used.url).host);
  }
});

test("a proxy that is gone or has lost its line is left out, unless the settings are to be proved", async () => {
  for (const connector of [
    new SiteConnector({ HTTPS_PROXY: `127.0.0.1:${await freePort()}` }),
    await proxyThatAnswers("503 No"),
  ]) {
    expect(await reach(connector, hub)).toMatchObject({
      proxy: undefined,
      failedProxy: expect.stringContaining("127.0.0.1:"),
      proxyProblem: expect.stringMatching(/ECONNREFUSED|answers 503/),
    });
    await expect(reach(connector.withoutFallback({}), hub)).rejects.toThrow("the proxy 127.0.0.1");
    await expect(reach(connector, company.issue(HERE))).rejects.toMatchObject({ code: "signature" });
  }
});

test.each([
  ["403 No", "port 443"],
  ["407 No", "for a login"],
  ["407 No\r\nproxy-authenticate: NTLM", "Basic authentication"],
])("a proxy that answers %j is obeyed", async (head, advice) => {
  await expect(reach(await proxyThatAnswers(head), hub)).rejects.toMatchObject({
    fix: expect.stringContaining(advice),
  });
});

test.each([
  [{ ALL_PROXY: "all:1" }, "all:1"],
  [{ all_proxy: "http://all:1", HTTPS_PROXY: "http://own:1" }, "own:1"],
  [{ ALL_PROXY: "socks5h://all:1" }, undefined],
  [{ ALL_PROXY: "no address" }, undefined],
])("with %j, the proxy is %s", (env, host) => {
  expect(new SiteConnector(env).proxyFor(new URL("https://hub.test"))?.host).toBe(host);
});
