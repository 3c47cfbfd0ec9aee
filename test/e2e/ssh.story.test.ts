import { appendFileSync, existsSync, mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { openWorkTree } from "../../cli/git/repository.ts";
import { fleetSetup, type SetupOptions } from "../../cli/init/fleet-setup.ts";
import { Undo } from "../lab/demo/undo.ts";
import { cloneOverSsh, expectSoundHub, releaseOverSsh, type SshFleet } from "../lab/git/ssh-fleet.ts";
import { NEEDS_SSHD, newSshKey } from "../lab/git/sshd.ts";
import { PATIENCE_MS } from "../support/wait.ts";

describe("with sshd, from the package openssh-server", { ...NEEDS_SSHD, timeout: 5 * PATIENCE_MS }, () => {
  let undo: Undo;
  let fleet: SshFleet;
  beforeEach(async () => {
    undo = new Undo();
    fleet = await cloneOverSsh(undo, join(import.meta.dirname, "../../dist"));
  });
  afterEach(() => undo.all());

  const setup = async (options: SetupOptions = {}) =>
    fleetSetup({ hub: "127.0.0.1", ...options }, await openWorkTree(fleet.clone));

  test("a release reaches a site, and a restored hub and a new hub read the repository, too", async () => {
    const { run, git, config, sshd } = fleet;
    await releaseOverSsh(undo, fleet);
    expect(git("log", "--all", "--patch")).not.toContain("PRIVATE KEY");
    expect(statSync(join(config, "../deploy-key")).mode & 0o077).toBe(0);
    fleet.grant(await run(`skerry init --git ${git("remote", "get-url", "origin")}`));

    mkdirSync(join(sshd.folder, "server"));
    await run(`skerry-hub backup ../hub.db --config ${config}`);
    await run("skerry-hub restore ../hub.db --config ../server/hub.yaml");
    await expectSoundHub(fleet, "../server/hub.yaml");

    const output = await run("skerry init --new-hub");
    expect(output).toContain("remove the deploy key of the old hub");
    await expect(run(`skerry-hub doctor --config ${config}`)).rejects.toThrow("refuses the hub's deploy key");
    fleet.grant(output);
    await fleet.start("skerry-hub", config).line(({ msg }) => msg === "ready", PATIENCE_MS);
    await expectSoundHub(fleet, config);
  });

  test("init resolves an alias, and pins no revoked key, authority or key of another host", async () => {
    const { folder, user, port, hostKey } = fleet.sshd;
    const [revoked, other] = ["revoked", "other"].map((name) => newSshKey(join(folder, name)));
    appendFileSync(
      join(folder, "known_hosts"),
      `[127.0.0.1]:${port} ${revoked}\n@revoked * ${revoked}\n@cert-authority * ${other}\nother ${other}\n`,
    );
    expect(await setup({ git: "forge:shops.git" })).toMatchObject({
      git: `[${user}@127.0.0.1:${port}]:shops.git`,
      hostKeys: [hostKey],
    });
  });

  test("init keeps HTTPS with a token, with such an address, and without a known host key", async () => {
    const { folder } = fleet.sshd;
    const https = `https://forge${folder}/shops.git`;
    for (const options of [{ gitTokenFile: "token" }, { git: https }]) {
      const { git, hostKeys } = await setup(options);
      expect([git, hostKeys]).toEqual([https, undefined]);
    }
    fleet.git("config", "core.sshCommand", `ssh -F ${folder}/ssh_config -o UserKnownHostsFile=/dev/null`);
    const output = await fleet.run("skerry init --hub 127.0.0.1 --dry-run");
    expect(output).toContain(https);
    expect(output).toMatch(/warning.*over HTTPS.*no host key/s);
    expect(existsSync(fleet.config)).toBe(false);
    await expect(setup({ git: "forge:shops.git" })).rejects.toThrow("no host key of 127.0.0.1");
  });
});
