/** The logins of Docker, and the proxy. */

import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { delimiter, dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { RegistryClient } from "../../../cli/build/images/registry-client.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const DIGEST = `sha256:${"c1".repeat(32)}`;
const basic = (pair: string) => `Basic ${Buffer.from(pair).toString("base64")}`;

async function serve(answer: (request: IncomingMessage, response: ServerResponse, body: string) => void) {
  const server: Server = createServer((request, response) => {
    void request.toArray().then((chunks) => answer(request, response, Buffer.concat(chunks).toString()));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return { server, host: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** A registry with one image and one valid login. */
async function privateRegistry(challenge: "Bearer" | "Basic" = "Bearer") {
  const seen: (string | undefined)[] = [];
  const registry = await serve((request, response, body) => {
    const { authorization } = request.headers;
    seen.push(authorization ?? (body || undefined));
    if (request.url?.startsWith("/token?service=lab&scope=") && authorization === basic("ada:secret:1")) {
      return response.end('{"token":"for-ada"}');
    }
    if (request.url === "/token" && body.includes("refresh_token=refreshed")) {
      return response.end('{"access_token":"for-ada"}');
    }
    const isLoggedIn = authorization === (challenge === "Basic" ? basic("ada:secret:1") : "Bearer for-ada");
    if (isLoggedIn) return response.writeHead(200, { "docker-content-digest": DIGEST }).end();
    const realm = `realm="http://${request.headers.host}/token",service="lab",scope="repository:till:pull"`;
    return response.writeHead(401, { "www-authenticate": `${challenge} ${realm}` }).end();
  });
  return { ...registry, seen };
}

/** An environment with this Docker configuration, and these programs on the PATH. */
function dockerWith(config: object, programs: Readonly<Record<string, string>> = {}): Record<string, string> {
  const file = temporaryFile("config.json");
  writeFileSync(file, JSON.stringify(config));
  const bin = join(dirname(file), "bin");
  mkdirSync(bin);
  for (const [name, script] of Object.entries(programs)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  return { DOCKER_CONFIG: dirname(file), PATH: [bin, "/usr/bin", "/bin"].join(delimiter) };
}

async function resolve(host: string, env: Record<string, string>): Promise<string> {
  const registries = new RegistryClient(env);
  return await registries.resolveDigest(`${host}/till:1`).finally(() => registries.close());
}

const auth = Buffer.from("ada:secret:1").toString("base64");

test.each<["Bearer" | "Basic", string, (host: string) => object]>([
  ["Bearer", "auths", (host) => ({ auths: { [host]: { auth } } })],
  ["Basic", "auths", (host) => ({ auths: { [host]: { auth } } })],
  ["Bearer", "an address with a path", (host) => ({ auths: { [`https://${host}/v1/`]: { auth } } })],
  ["Bearer", "an identity token", (host) => ({ auths: { [host]: { identitytoken: "refreshed" } } })],
])("%s: uses the login of %s", async (challenge, _title, config) => {
  const { host } = await privateRegistry(challenge);
  expect(await resolve(host, dockerWith(config(host)))).toBe(DIGEST);
  expect(await resolve(host, { DOCKER_AUTH_CONFIG: JSON.stringify(config(host)) })).toBe(DIGEST);
  await expect(resolve(host, {})).rejects.toMatchObject({
    code: "not-found",
    fix: expect.stringContaining(`docker login ${host}`),
  });
});

test("uses the login of a credential helper", async () => {
  const { host } = await privateRegistry();
  const script = `read host || true; [ "$1 $host" = "get ${host}" ] && echo '{"Username":"ada","Secret":"secret:1"}'`;
  const programs = { "docker-credential-lab": script };
  expect(await resolve(host, dockerWith({ credHelpers: { [host]: "lab" } }, programs))).toBe(DIGEST);
  expect(await resolve(host, dockerWith({ credsStore: "lab" }, programs))).toBe(DIGEST);
  const none = { "docker-credential-lab": "echo credentials not found in native keychain; exit 1" };
  expect(await resolve(host, dockerWith({ credsStore: "lab", auths: { [host]: { auth } } }, none))).toBe(DIGEST);
});

test("an empty name with an empty secret is no login, so the request is anonymous", async () => {
  const { host } = await serve(({ url, headers }, response) => {
    if (url?.startsWith("/token")) return response.writeHead(headers.authorization ? 401 : 200).end('{"token":"t"}');
    if (headers.authorization === "Bearer t") return response.writeHead(200, { "docker-content-digest": DIGEST }).end();
    return response.writeHead(401, { "www-authenticate": `Bearer realm="http://${headers.host}/token"` }).end();
  });
  const pass = { "docker-credential-pass": `echo '{"ServerURL":"${host}","Username":"","Secret":""}'` };
  expect(await resolve(host, dockerWith({ credsStore: "pass" }, pass))).toBe(DIGEST);
  expect(await resolve(host, dockerWith({ auths: { [host]: { auth: btoa(":") } } }))).toBe(DIGEST);
});

test.each<[string, Record<string, string>, string]>([
  ["is missing", {}, "is not installed"],
  ["fails", { "docker-credential-lab": "echo session expired >&2; exit 1" }, "failed: session expired"],
  ["prints no login", { "docker-credential-lab": "echo hello" }, "has no login in its output"],
])("a credential helper that %s is named", async (_title, programs, words) => {
  const { host } = await privateRegistry();
  const resolved = resolve(host, dockerWith({ credHelpers: { [host]: "lab" } }, programs));
  await expect(resolved).rejects.toMatchObject({
    code: "config",
    message: expect.stringContaining("docker-credential-lab"),
  });
  await expect(resolved).rejects.toThrow(words);
});

test("the error for a rejected login does not contain the password", async () => {
  const { host } = await privateRegistry();
  const config = { auths: { [host]: { username: "ada", password: "0ld" } } };
  const error = await resolve(host, dockerWith(config)).catch((caught: unknown) => caught);
  expect(error).toMatchObject({ code: "config", message: expect.stringContaining(host) });
  expect(JSON.stringify(error) + String(error)).not.toContain("0ld");
});

test("a login is not sent to another host after a redirect", async () => {
  const other = await privateRegistry();
  const first = await serve((request, response) => {
    if (request.headers.authorization === undefined) response.writeHead(401, { "www-authenticate": "Basic" }).end();
    else response.writeHead(307, { location: `http://${other.host}/v2/till/manifests/1` }).end();
  });
  await expect(resolve(first.host, dockerWith({ auths: { [first.host]: { auth } } }))).rejects.toMatchObject({
    code: "not-found",
  });
  expect(other.seen).toEqual([undefined, undefined]);
});

test("registries on other machines are reached through HTTPS_PROXY", async () => {
  const { server, host } = await serve((_, response) => response.end());
  const tunnels: (string | undefined)[] = [];
  server.on("connect", (request, socket) => {
    tunnels.push(request.url);
    socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
  });
  // The same server, written so that the client does not take it for a registry on this machine.
  const registry = `[::ffff:127.0.0.1]:${host.split(":")[1]}`;
  const proxied = resolve(registry, { HTTPS_PROXY: `http://${host}` });
  await expect(proxied).rejects.toMatchObject({ code: "unreachable", message: expect.stringContaining("502") });
  expect(tunnels).toEqual([expect.stringMatching(/^\[::ffff:7f00:1\]:\d+$/)]);
});

test("Podman's login counts where Docker has none, and its token serves several requests", async () => {
  const { host, seen } = await privateRegistry();
  const file = temporaryFile("auth.json");
  writeFileSync(file, JSON.stringify({ auths: { [host]: { auth: btoa("ada:secret:1") } } }));
  const client = new RegistryClient({ ...dockerWith({}), REGISTRY_AUTH_FILE: file });
  onTestFinished(() => client.close());
  for (const tag of ["1", "2"]) expect(await client.resolveDigest(`${host}/till:${tag}`)).toBe(DIGEST);
  expect(seen).toEqual([undefined, basic("ada:secret:1"), "Bearer for-ada", "Bearer for-ada"]);
});

test("a token that has expired is replaced", async () => {
  let token = "first";
  const { host } = await serve(({ url, headers }, response) => {
    if (url?.startsWith("/token")) return response.end(JSON.stringify({ token }));
    if (headers.authorization === `Bearer ${token}`)
      return response.writeHead(200, { "docker-content-digest": DIGEST }).end();
    return response.writeHead(401, { "www-authenticate": `Bearer realm="http://${headers.host}/token"` }).end();
  });
  const client = new RegistryClient({});
  onTestFinished(() => client.close());
  await client.resolveDigest(`${host}/till:1`);
  token = "second";
  expect(await client.resolveDigest(`${host}/till:1`)).toBe(DIGEST);
});

test("a refusal has the registry's reason, and does not advise to wait", async () => {
  const errors = [{ code: "PROJECTPOLICYVIOLATION", message: "blocked by the\nvulnerability policy" }];
  const { host } = await serve((_request, response) => response.writeHead(412).end(JSON.stringify({ errors })));
  const client = new RegistryClient({});
  onTestFinished(() => client.close());
  const refusal = {
    message: expect.stringMatching(/412.*: blocked by the vulnerability policy$/),
    fix: expect.stringContaining("administrator"),
  };
  await expect(client.resolveDigest(`${host}/till:1`)).rejects.toMatchObject(refusal);
  await expect(client.openPart(`${host}/till:1`, "blobs", { digest: DIGEST, size: 1 })).rejects.toMatchObject(refusal);
});

test("a damaged configuration of Docker is named, but not quoted", async () => {
  const { host } = await privateRegistry();
  await expect(resolve(host, { DOCKER_AUTH_CONFIG: `{ "auths": ${auth}` })).rejects.toMatchObject({
    message: "cannot read Docker's configuration",
    where: "$DOCKER_AUTH_CONFIG",
  });
});
