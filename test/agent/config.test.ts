import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { readConfig } from "../../agent/config.ts";
import { readJoinFile } from "../../agent/join/read-config.ts";
import { AppError, formatError } from "../../shared/errors.ts";

const folder = mkdtempSync(join(tmpdir(), "skerry-config-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const MINIMAL = `fleet: shops
site: s-0017
dataDir: data
root: { digest: "${"a".repeat(64)}" }
sources: [{ git: "https://git.example.com/fleet.git" }]
`;

function read(text: string): ReturnType<typeof readConfig> {
  const file = join(folder, "agent.yaml");
  writeFileSync(file, text);
  return readConfig(file);
}

function refusal(text: string): string {
  try {
    read(text);
  } catch (error) {
    if (error instanceof AppError) return formatError(error);
    throw error;
  }
  throw new Error("it was accepted");
}

describe("the configuration of the agent", () => {
  it("reads ~ as the home folder, unless an older agent has made a folder with that name", () => {
    const text = `${MINIMAL.replace("dataDir: data", "dataDir: ~/data")}kube: { kubeconfig: ~/.kube/config, context: kind }`;
    expect(read(text)).toMatchObject({
      dataDir: join(homedir(), "data"),
      kube: { kubeconfig: join(homedir(), ".kube/config"), context: "kind" },
    });
    mkdirSync(join(folder, "~"));
    expect(read(text).dataDir).toBe(join(folder, "~/data"));
  });

  it("does not suggest the same key for one that is wrongly indented", () => {
    expect(refusal(`${MINIMAL}approve: true`)).toMatch(/unknown key "approve".*check its indentation/);
  });

  it("has five required keys, and defaults for the others", () => {
    expect(read(MINIMAL)).toEqual({
      fleet: "shops",
      site: "s-0017",
      dataDir: join(folder, "data"),
      root: { digest: "a".repeat(64) },
      sources: [{ git: "https://git.example.com/fleet.git" }],
      poll: "5m",
      kube: {},
      page: { listen: "127.0.0.1:9464" },
      reconnect: { within: "10s", atMost: "1m" },
      keepalive: "60s",
      clock: { syncedFile: "/run/systemd/timesync/synchronized" },
      wire: "deflate",
      log: "info",
    });
  });

  it("accepts the digest as printed by `skerry root show` and by Windows", () => {
    for (const digest of [`sha256:${"a".repeat(64)}`, "A".repeat(64)]) {
      expect(read(MINIMAL.replace("a".repeat(64), digest)).root).toEqual({ digest: "a".repeat(64) });
    }
    expect(refusal(MINIMAL.replace("a".repeat(64), "a1"))).toMatch(
      /must be a SHA-256 digest.*agent\.yaml:4 \/root\/digest/,
    );
  });

  it("resolves paths from the folder of the file", () => {
    const { kube } = read(
      `${MINIMAL}kube: { server: "https://10.0.0.1:6443", tokenFile: token, caFile: /etc/ca.crt }\n`,
    );
    expect(kube).toEqual({ server: "https://10.0.0.1:6443", tokenFile: join(folder, "token"), caFile: "/etc/ca.crt" });
    expect(read(`${MINIMAL}kube: { kubeconfig: k3s.yaml }\n`).kube).toEqual({ kubeconfig: join(folder, "k3s.yaml") });
  });

  it("accepts three kinds of sources", () => {
    const { sources } = read(
      MINIMAL.replace(
        /sources:.*/,
        [
          "sources:",
          '  - { git: "https://git.example.com/fleet.git", user: site, passwordFile: password, caFile: ca.pem }',
          '  - { mirror: "https://mirror.example.com/fleet", tokenFile: token }',
          "  - { directory: stick }",
        ].join("\n"),
      ),
    );
    const at = (name: string) => join(folder, name);
    expect(sources).toEqual([
      { git: "https://git.example.com/fleet.git", user: "site", passwordFile: at("password"), caFile: at("ca.pem") },
      { mirror: "https://mirror.example.com/fleet", tokenFile: at("token") },
      { directory: at("stick") },
    ]);
  });

  it.each([
    ["no address", "{ user: a, passwordFile: b }", "must have exactly one of git, mirror, directory"],
    [
      "two addresses",
      '{ git: "https://a.example.com/f", directory: b }',
      "must have exactly one of git, mirror, directory",
    ],
    ["a directory with a token", "{ directory: a, tokenFile: b }", "a directory has no credentials"],
    [
      "a user without a password",
      '{ git: "https://a.example.com/f", user: a }',
      "user and passwordFile must be set together",
    ],
    [
      "a user and a token",
      '{ git: "https://a.example.com/f", user: a, passwordFile: b, tokenFile: c }',
      "set either user and passwordFile, or tokenFile",
    ],
    [
      "SSH",
      '{ git: "ssh://git@example.com:2222/fleet" }',
      "for SSH, which is not supported: write https://example.com/fleet (",
    ],
    ["SSH, short form", "{ git: 'git@example.com:shops/fleet.git' }", "write https://example.com/shops/fleet.git ("],
    ["SSH for a mirror", "{ mirror: 'git@example.com:fleet' }", "write https://example.com/fleet ("],
    ["SSH of Azure", "{ git: 'git@ssh.dev.azure.com:v3/o/p/r' }", "write https://dev.azure.com/o/p/_git/r ("],
    ["a query", '{ mirror: "https://example.com/fleet?x" }', "`?`"],
    ["SSH for a folder", "{ directory: 'git@example.com:fleet' }", "must be a folder; use `git`"],
    ["a web address for a folder", "{ directory: 'https://example.com/fleet' }", "must be a folder; use `git`"],
    ["no protocol", '{ mirror: "example.com/fleet" }', "must be an address as in https://example.com/fleet"],
  ])("refuses a source with %s, and names the line", (_title, source, words) => {
    const refused = refusal(MINIMAL.replace(/sources:.*/, `sources: [${source}]`));
    expect(refused).toMatch(/agent\.yaml:5 \/sources\/0/);
    expect(refused).toContain(words);
  });

  it("refuses `adopt` together with a hub", () => {
    expect(read(`${MINIMAL}adopt: always\n`).adopt).toBe("always");
    expect(refusal(`${MINIMAL}adopt: always\nhub: { url: "mqtt://127.0.0.1:1883" }\n`)).toContain(
      "sites without a hub",
    );
  });

  it.each([
    [
      "an unknown key, and suggests a known one",
      `${MINIMAL}keepalife: 60s\n`,
      /unknown key "keepalife" \(.*agent\.yaml:6 .*did you mean keepalive\?/,
    ],
    [
      "an unknown key inside of another",
      `${MINIMAL}reconnect: { wihtin: 1s }\n`,
      /unknown key "wihtin" \(.*agent\.yaml:6 \/reconnect\/wihtin.*did you mean within\?/,
    ],
    ["a missing key", MINIMAL.replace(/^site.*\n/m, ""), /^schema: missing.*\/site/],
    ["`all` as a site", MINIMAL.replace("s-0017", "all"), /^schema: .*agent\.yaml:2 \/site/],
    ["an API server by SSH", `${MINIMAL}kube: { server: "ssh://10.0.0.1" }\n`, /agent\.yaml:6 \/kube/],
    [
      "a hub by SSH",
      `${MINIMAL}hub: { url: "ssh://10.0.0.1" }\n`,
      /as in mqtts:\/\/hub\.example\.com:443 \(.*agent\.yaml:6 /,
    ],
    ["a file that is not YAML", "fleet: [\n", /^malformed: .*agent\.yaml/],
  ])("refuses %s", (_title, text, words) => {
    expect(refusal(text)).toMatch(words);
  });

  it("reports a file that cannot be read", () => {
    expect(() => readConfig(join(folder, "nowhere.yaml"))).toThrow("the configuration file cannot be read");
    expect(() => readJoinFile(join(folder, "nowhere.yaml"))).toThrow("the join file cannot be read");
  });
});
