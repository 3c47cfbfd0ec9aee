import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { plainPorts, readAssignKey, readConfig, readToken } from "../../hub/config.ts";
import { formatEd25519, generateEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";

let dir: string;
let file: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "skerry-hub-config-"));
  file = join(dir, "hub.yaml");
});

afterEach(() => rmSync(dir, { recursive: true, force: true }));

const LINES = [
  "fleet: shops",
  "dataDir: data",
  `root: { digest: ${"a".repeat(64)} }`,
  'repository: { git: "https://git.example.com/fleet.git" }',
  "assignKey: keys/assign",
  "mqtt: { port: 1883 }",
  "http: { port: 8080, tokenFile: token }",
];

test("defaults are filled in, and paths are relative to the file", () => {
  writeFileSync(file, LINES.join("\n"));
  expect(readConfig(file)).toEqual({
    fleet: "shops",
    dataDir: join(dir, "data"),
    root: { digest: "a".repeat(64) },
    repository: { git: "https://git.example.com/fleet.git" },
    poll: "30s",
    assignKey: join(dir, "keys/assign"),
    lease: "15s",
    mqtt: { host: "127.0.0.1", port: 1883 },
    http: { host: "127.0.0.1", port: 8080, tokenFile: join(dir, "token") },
    login: { required: true },
    assignmentsExpire: "30d",
    log: "info",
  });
});

test("`mqtt.proof` is refused with its line", () => {
  writeFileSync(file, LINES.join("\n").replace("port: 1883", "port: 1883, proof: required"));
  expect(() => readConfig(file)).toThrow(expect.objectContaining({ code: "schema", where: `${file}:6 /mqtt/proof` }));
});

test("the repository can have credentials and a CA", () => {
  const access = "user: hub, passwordFile: git-password, caFile: ca.pem";
  writeFileSync(file, LINES.join("\n").replace('fleet.git" }', `fleet.git", ${access} }`));
  expect(readConfig(file).repository).toEqual({
    git: "https://git.example.com/fleet.git",
    user: "hub",
    passwordFile: join(dir, "git-password"),
    caFile: join(dir, "ca.pem"),
  });
  writeFileSync(file, LINES.join("\n").replace('fleet.git" }', 'fleet.git", user: hub }'));
  expect(() => readConfig(file)).toThrow("user and passwordFile must be set together");
});

test("an external broker can replace the hub's own", () => {
  const account = "user: hub, passwordFile: broker-password, caFile: ca.pem, tokenFile: broker-token";
  const broker = `broker: { url: "mqtts://broker.example.com:8883", ${account} }`;
  writeFileSync(file, LINES.join("\n").replace("mqtt: { port: 1883 }", broker));
  const config = readConfig(file);
  expect(config.mqtt).toBeUndefined();
  expect(config.broker).toEqual({
    url: "mqtts://broker.example.com:8883",
    user: "hub",
    passwordFile: join(dir, "broker-password"),
    caFile: join(dir, "ca.pem"),
    tokenFile: join(dir, "broker-token"),
  });
  writeFileSync(file, LINES.join("\n").replace("mqtt: { port: 1883 }", ""));
  expect(() => readConfig(file)).toThrow(
    expect.objectContaining({ code: "schema", message: "missing; only `tls` or `broker` can replace it" }),
  );
});

test("with `tls`, the hub needs no port without TLS; without it, all that is missing is named at once", () => {
  const lines = LINES.filter((line) => !/^(?:mqtt|http):/.test(line));
  writeFileSync(file, lines.join("\n"));
  expect(() => readConfig(file)).toThrow(/can replace it \(and 1 more\)/);
  for (const http of ["", "http: { tokenFile: token }"]) {
    writeFileSync(file, [...lines, "tls: { names: [hub.example.com], https: { port: 443 } }", http].join("\n"));
    expect(plainPorts(readConfig(file))).toEqual({});
  }
});

test.each([
  { line: "pol: 1m", nearest: "poll", where: ":8 /pol" },
  { line: "assignmentExpires: 1d", nearest: "assignmentsExpire", where: ":8 /assignmentExpires" },
])("an unknown key is refused with its line and the most similar key: $line", ({ line, nearest, where }) => {
  writeFileSync(file, [...LINES, line].join("\n"));
  expect(() => readConfig(file)).toThrow(
    expect.objectContaining({ code: "schema", where: `${file}${where}`, fix: `did you mean ${nearest}?` }),
  );
});

test.each([
  { name: "a poll of nothing", line: "poll: 0s", code: "schema" },
  { name: "a retention of minutes, which was meant as months", line: "retention: 6m", code: "schema" },
  { name: "a key twice", line: "fleet: ships", code: "malformed" },
])("refused: $name", ({ line, code }) => {
  writeFileSync(file, [...LINES, line].join("\n"));
  expect(() => readConfig(file)).toThrow(expect.objectContaining({ code }));
});

const HOST_KEY = formatPublicKey(generateEd25519().public);
const SSH = { git: "git@git.example.com:fleet.git", sshKeyFile: "deploy-key", hostKeys: [HOST_KEY] };

test.each([
  [{ hostKeys: undefined }, "", "needs hostKeys"],
  [{ hostKeys: [] }, "/hostKeys", ""],
  [{ hostKeys: [`git.example.com ${HOST_KEY}`] }, "/hostKeys/0", "without a host name"],
  [{ sshKeyFile: undefined }, "", "needs sshKeyFile"],
  [{ tokenFile: "token" }, "/tokenFile", "only for HTTP(S)"],
  [{ git: "ssh://git.example.com/fleet.git" }, "/git", "needs a user"],
  [{ git: "ssh://git:secret@git.example.com/fleet.git" }, "/git", "must be an address"],
  [{ git: "ssh://git@git.example.com:70000/fleet.git" }, "/git", "must be an address"],
  [{ git: "https://git.example.com/fleet.git", hostKeys: undefined }, "/sshKeyFile", "only for an SSH address"],
])("wrong settings for SSH are refused (%#)", (change, key, message) => {
  writeFileSync(file, LINES.with(3, `repository: ${JSON.stringify({ ...SSH, ...change })}`).join("\n"));
  const where = `${file}:4 /repository${key}`;
  expect(() => readConfig(file)).toThrow(
    expect.objectContaining({ code: "schema", message: expect.stringContaining(message), where }),
  );
});

test("a missing file is named, with a fix", () => {
  for (const read of [readConfig, readAssignKey, readToken]) {
    expect(() => read(join(dir, "none"))).toThrow(
      expect.objectContaining({ code: "config", where: join(dir, "none"), fix: expect.any(String) }),
    );
  }
});

test("the assign key is an ed25519 key in OpenSSH's format", () => {
  const key = generateEd25519();
  writeFileSync(file, formatEd25519(key));
  expect(readAssignKey(file).public.spki).toBe(key.public.spki);
  writeFileSync(file, "not a key");
  expect(() => readAssignKey(file)).toThrow(expect.objectContaining({ code: "malformed" }));
});

test("a short token is refused", () => {
  writeFileSync(file, "secret\n");
  expect(() => readToken(file)).toThrow(expect.objectContaining({ code: "config" }));
  writeFileSync(file, `${"x".repeat(16)}\n`);
  expect(readToken(file)).toBe("x".repeat(16));
});
