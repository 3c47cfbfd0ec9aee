/** These tests start the built program, because they are about its environment. */

import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { dirname, join, win32 } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { findTool } from "../../cli/build/content/run-tool.ts";
import { findRegistryLogin } from "../../cli/build/images/registry-login.ts";
import { relativePath } from "../../cli/relative-path.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { ISOLATED_ENV } from "../support/isolate-git.ts";
import { skipUnless } from "../support/skip-unless.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitFor } from "../support/wait.ts";
import { startFakeRegistry } from "./build/fake-registry.ts";
import { BUNDLE_YAML, TILL_YAML } from "./fleet-fixture.ts";
import { ADA, type ReleaseFleet, releaseFleet } from "./release/release-fleet.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
/** The root of the test fleet names a hub that must not be asked. */
const NO_HUB = "http://127.0.0.1:9";

/** The PATH has only these tools, and so no shell and nothing that knows about the clock. */
async function laptop(fleet: ReleaseFleet, ...tools: string[]) {
  const bin = join(fleet.base, "bin");
  mkdirSync(bin);
  for (const tool of ["git", "ssh-keygen", ...tools]) symlinkSync((await findTool([tool])) ?? "", join(bin, tool));
  return (args: readonly string[], more: Record<string, string> = {}, node: readonly string[] = []) =>
    new Promise<string>((resolve) => {
      const env = { PATH: bin, HOME: fleet.base, ...ISOLATED_ENV, SKERRY_HUB: NO_HUB, ...more };
      const options = { cwd: fleet.folder, env };
      execFile(process.execPath, [...node, SKERRY, ...args], options, (_, out, err) => resolve(out + err));
    });
}

describe("doctor", () => {
  test("asks for no time daemon, and says what would surprise a person who releases", async () => {
    const fleet = await releaseFleet();
    await fleet.ok("publish");
    const skerry = await laptop(fleet);
    const said = await skerry(["doctor"]);
    expect(said).not.toContain("chrony");
    expect(said.match(/^note +\w+/gm)?.map((line) => line.slice(7))).toEqual([
      "clock",
      "commits",
      "newlines",
      "signing",
    ]);
    expect(said.match(/^wrong +\w+/gm)).toEqual(["wrong  TCP"]);

    fleet.git("config", "commit.gpgSign", "true");
    await fleet.write(".gitattributes", `* text=auto eol=lf\n${fleet.read(".gitattributes")}`);
    const next = await skerry(["doctor", ...ADA, "--key", "../eve", "--key", "../site.yaml"]);
    expect(next).toMatch(/^wrong +commits +Git cannot commit: .*sign[^]*^ok +newlines/m);
    expect(next).toMatch(/^ok +signing +the key ada signs roots, site records, versions of pos$/m);
    expect(next).toMatch(
      /^wrong +signing +root 1 lets \S+eve sign nothing[^]*^wrong +signing +\S+site.yaml is no usable/m,
    );
  });

  test("finds a key in ssh-agent, and both it and a release say when there is no agent", async () => {
    const fleet = await releaseFleet();
    const skerry = await laptop(fleet, "ssh-add");
    await fleet.write("../only/ada.pub", fleet.read("../ada.pub"));
    const key = ["--key", "../only/ada.pub"];
    expect(await skerry(["doctor", ...key])).toMatch(/^wrong +signing .*no ssh-agent has the private key ada/m);
    expect(await skerry(["release", "pos", ...key])).toMatch(/^key: .*ssh-agent, but SSH_AUTH_SOCK is not set/m);

    const env = { SSH_AUTH_SOCK: join(fleet.base, "agent") };
    const agent = spawn("ssh-agent", ["-D", "-a", env.SSH_AUTH_SOCK]);
    onTestFinished(() => void agent.kill());
    await once(agent.stdout, "data");
    execFileSync("ssh-add", ["-q", join(fleet.base, "ada")], { env: { ...process.env, ...env } });
    expect(await skerry(["doctor", ...key], env)).toMatch(/^ok +signing .*; it is in ssh-agent$/m);
    expect(await skerry(["release", "pos", ...key], env)).toContain("published pos@1.4.2");
  });
});

const SETS_STORE = skipUnless(process.platform === "linux", "only on Linux does SSL_CERT_FILE name the system's CAs");

test("a hub and a registry are trusted if the system trusts their authority", SETS_STORE, async () => {
  const fleet = await releaseFleet();
  const skerry = await laptop(fleet);
  const certificate = selfSigned(["127.0.0.1"], Date.now());
  const digest = `sha256:${"b2".repeat(32)}`;
  const server = createServer(certificate, (_, response) =>
    response.writeHead(200, { "docker-content-digest": digest }).end("ok"),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const system = { SSL_CERT_FILE: join(fleet.base, "system.pem") };
  writeFileSync(system.SSL_CERT_FILE, certificate.cert);
  expect(await skerry(["doctor", "--hub", address])).toMatch(/^wrong +TLS/m);
  expect(await skerry(["doctor", "--hub", address], system)).toMatch(/^ok +TLS/m);

  // A registry on this machine is asked without TLS, so it sends the client on.
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.instead = (request, response) => Boolean(response.writeHead(307, { location: address + request.url }).end());
  await fleet.write(
    "bundles/pos/manifests/till.yaml",
    TILL_YAML.replace(/image: .*/, `image: ${registry.host}/till:2`),
  );
  expect(await skerry(["bundle", "lock", "bundles/pos"])).toContain("certificate is not trusted");
  await skerry(["bundle", "lock", "bundles/pos"], system);
  expect(fleet.read("bundles/pos/lock.yaml")).toContain(digest);
});

describe("on Windows", () => {
  const AS_WINDOWS = ["--import", 'data:text/javascript,Object.defineProperty(process,"platform",{value:"win32"})'];

  test("paths in a repository have Git's separator", () => {
    expect(relativePath("C:/Users/ada/shops", "C:\\Users\\ada\\shops\\bundles\\pos", win32)).toBe("bundles/pos");
  });

  test("Docker's login is found through USERPROFILE", async () => {
    const home = dirname(temporaryFile("home"));
    mkdirSync(join(home, ".docker"));
    const auths = { "r.test": { username: "ada", password: "secret" } };
    writeFileSync(join(home, ".docker/config.json"), JSON.stringify({ auths }));
    expect(await findRegistryLogin("r.test", { USERPROFILE: home })).toEqual({ user: "ada", password: "secret" });
  });

  test("`login` opens a browser without a shell", async () => {
    const program = temporaryFile("rundll32");
    writeFileSync(program, '#!/bin/sh\necho "$@" > "$0.asked"\n', { mode: 0o755 });
    const module = JSON.stringify(new URL("../../cli/login/open-browser.ts", import.meta.url));
    const script = `import { hasBrowser, openBrowser } from ${module};
      if (hasBrowser({})) void openBrowser("https://hub.test/?a=1&b=2", process.env);`;
    execFileSync(process.execPath, [...AS_WINDOWS, "--input-type=module", "-e", script], {
      env: { PATH: dirname(program) },
    });
    await waitFor(() =>
      expect(readFileSync(`${program}.asked`, "utf8")).toBe("url.dll,FileProtocolHandler https://hub.test/?a=1&b=2\n"),
    );
  });

  test("kubectl.exe is found, and is called as kubectl", async () => {
    const fleet = await releaseFleet();
    const skerry = await laptop(fleet);
    const output = "{ apiVersion: v1, kind: ConfigMap, metadata: { name: till, namespace: shop } }";
    const script = `#!/bin/sh\ncase $1 in version) echo 'Kustomize Version: v5.7.1';; kustomize) echo '${output}';; esac\n`;
    writeFileSync(join(fleet.base, "bin/kubectl.exe"), script, { mode: 0o755 });
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("manifests: manifests", "kustomize: manifests"));
    await fleet.write("bundles/pos/manifests/kustomization.yaml", "resources: [till.yaml]\n");
    expect(await skerry(["bundle", "check", "bundles/pos"], { TEMP: fleet.base }, AS_WINDOWS)).toBe(
      "bundles/pos: no errors\n",
    );
  });
});

test("neither the installation nor the programs of `skerry` start `sh`", () => {
  const root = join(import.meta.dirname, "../..");
  const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  expect(scripts.prepare).toMatch(/^node \S+$/);
  const sources = globSync("cli/**/*.ts", { cwd: root });
  expect(sources.filter((file) => /\("(?:ba)?sh",|shell: true/.test(readFileSync(join(root, file), "utf8")))).toEqual(
    [],
  );
});
