import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { copyFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import type { HubConfig } from "../../../hub/config.ts";
import { openRepository } from "../../../hub/process/open-repository.ts";
import { formatError } from "../../../shared/errors.ts";
import type { GitSourceOptions } from "../../../shared/source/git.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { openLine } from "../../lab/git/line.ts";
import { commitFiles, createRepository } from "../../lab/git/repository.ts";
import { GIT_SHELL, NEEDS_SSHD, newSshKey, startSshd } from "../../lab/git/sshd.ts";
import { headOf } from "../../shared/source/git-lab.ts";
import { GIT_CHILD } from "../../support/git-child.ts";
import { PATIENCE_MS, waitUntil } from "../../support/wait.ts";
import { sourceSuite } from "./suite.ts";

const VERSION_2 = "AcceptEnv GIT_PROTOCOL";

async function sshLab(...settings: string[]) {
  const undo = new Undo();
  const sshd = await startSshd(settings);
  undo.add(() => sshd.stop());
  const line = await openLine(sshd);
  undo.add(() => line.stop());
  const repository = createRepository(sshd.folder, "fleet.git");
  const sshKeyFile = join(sshd.folder, "deploy-key");
  const deployKey = newSshKey(sshKeyFile);
  sshd.allow(deployKey);
  const server = `${sshd.user}@127.0.0.1:${line.port}`;
  const open = (given: Partial<HubConfig["repository"]> = {}, options: Partial<GitSourceOptions> = {}) => {
    const source = openRepository(
      { git: `ssh://${server}${repository}`, sshKeyFile, hostKeys: [sshd.hostKey], ...given },
      { dir: join(sshd.folder, "objects"), child: GIT_CHILD, idleTimeoutMs: PATIENCE_MS, ...options },
    );
    undo.add(() => source.close());
    return source;
  };
  return { sshd, line, repository, server, sshKeyFile, deployKey, open, stop: () => undo.all() };
}

async function withCommit(...settings: string[]) {
  const lab = await sshLab(...settings);
  onTestFinished(lab.stop);
  commitFiles(lab.repository, "main", { "README.md": "a fleet" }, "first");
  return lab;
}

describe("with sshd, from the package openssh-server", NEEDS_SSHD, () => {
  sourceSuite("git over SSH", async () => {
    const { open, repository, line, stop } = await sshLab();
    return {
      source: open(),
      lacks: ["deltas/pos"],
      commit: (branch, files, subject, anew) => commitFiles(repository, branch, files, subject, anew),
      cut: (on) => line.cutAfter(on ? 0 : null),
      damages: [10, 1400, 2400].map((bytes) => (on: boolean) => line.cutAfter(on ? bytes : null)),
      stop,
    };
  });

  test.each([VERSION_2, "MaxSessions 1"])("%s: a cut pack is fetched again, and then only changes", async (setting) => {
    const { open, repository, line } = await withCommit(setting);
    // The file is larger than the window of an SSH channel.
    const large = randomBytes(3_000_000);
    commitFiles(repository, "main", { large }, "second");
    const source = open();
    const head = await headOf(source, "main");
    line.cutAfter(100_000);
    await expect(source.versions(head)).rejects.toMatchObject({ code: "unreachable" });
    line.cutAfter(null);
    expect(await source.versions(head)).toHaveLength(2);
    commitFiles(repository, "main", { large, small: "new" }, "third");
    const { down, connections } = line.counted;
    expect(await source.versions(await headOf(source, "main"))).toHaveLength(3);
    expect(line.counted.down - down).toBeLessThan(20_000);
    expect(line.counted.connections - connections).toBe(2);
    await waitUntil(() => line.openConnections() === 0);
  });

  test("version 2 is used where the server accepts it", async () => {
    const { open, repository } = await withCommit(VERSION_2);
    commitFiles(repository, "trust", {}, "root");
    expect([...(await open().heads(["trust"])).keys()]).toEqual(["trust"]);
  });

  test("a commit can be read after a push has moved its branch", async () => {
    const { open, repository } = await withCommit();
    const source = open();
    const head = await headOf(source, "main");
    commitFiles(repository, "main", {}, "second");
    expect(await source.versions(head)).toHaveLength(1);
  });

  test.each(["ed25519", "ecdsa"])("with another pinned %s key, the hub does not sign in", async (type) => {
    const { open, sshd, line } = await withCommit();
    const other = newSshKey(join(sshd.folder, "other"), type);
    const [, offered] = execFileSync("ssh-keygen", ["-lf", "-"], { input: sshd.hostKey, encoding: "utf8" }).split(" ");
    await expect(open({ hostKeys: [other] }).heads()).rejects.toMatchObject({
      code: "unreachable",
      message: `the Git server offers the host key ${offered}, which is not pinned`,
    });
    await waitUntil(() => line.openConnections() === 0);
    expect(sshd.log()).not.toContain("Accepted");
    expect((await open({ hostKeys: [other, sshd.hostKey] }).heads()).size).toBe(1);
  });

  test.each(["rsa", "ecdsa"])("%s works for the deploy key, and for one of several host keys", async (type) => {
    const sshKeyFile = join((await withCommit()).sshd.folder, type);
    const key = newSshKey(sshKeyFile, type);
    const { open, sshd } = await withCommit(`HostKey ${sshKeyFile}`);
    sshd.allow(key);
    expect((await open({ sshKeyFile, hostKeys: [key] }).heads()).size).toBe(1);
  });

  test("a refused deploy key is shown, and a new key file needs no restart", async () => {
    const { open, sshd, deployKey, sshKeyFile } = await withCommit();
    sshd.allow(newSshKey(join(sshd.folder, "next")));
    const source = open();
    await expect(source.heads()).rejects.toMatchObject({
      code: "unreachable",
      message: "the Git server refuses the hub's deploy key",
      fix: expect.stringContaining(deployKey),
    });
    copyFileSync(join(sshd.folder, "next"), sshKeyFile);
    expect((await source.heads()).size).toBe(1);
  });

  test("a missing file, a public key and a key with a passphrase are refused at the start", async () => {
    const { open, sshKeyFile } = await withCommit();
    expect(() => open({ sshKeyFile: `${sshKeyFile}.none` })).toThrow("the deploy key cannot be read");
    expect(() => open({ sshKeyFile: `${sshKeyFile}.pub` })).toThrow("is not a private key");
    execFileSync("ssh-keygen", ["-p", "-a", "1", "-N", "a passphrase", "-f", sshKeyFile]);
    expect(() => open()).toThrow("has a passphrase");
  });

  test("paths reach the server as Git sends them, and a wrong path gets the server's message", async () => {
    const { open, sshd, server } = await withCommit();
    createRepository(sshd.folder, "ada's $fleet.git");
    expect((await open({ git: `ssh://${server}/~/ada's%20$fleet.git` }).heads()).size).toBe(0);
    expect((await open({ git: `[${server}]:fleet.git` }).heads()).size).toBe(1);
    await expect(open({ git: `[${server}]:none.git` }).heads()).rejects.toMatchObject({
      code: "not-found",
      message: expect.stringContaining("'none.git' does not appear to be a git repository"),
    });
  });

  test("a greeting of the shell and an endless list of branches are refused", async () => {
    const { open, sshd } = await withCommit();
    sshd.serve(`echo Welcome; ${GIT_SHELL}`);
    await expect(open().heads()).rejects.toMatchObject({ code: "malformed" });
    sshd.serve(`yes '1000${`${"a".repeat(40)} refs/heads/`.padEnd(4091, "x")}'`);
    await expect(open().heads()).rejects.toMatchObject({ code: "too-large" });
  });

  test("a stalled connection is closed, during the handshake and in spite of keep-alives", async () => {
    const { open, sshd, line } = await withCommit(VERSION_2, "ClientAliveInterval 1");
    sshd.serve("printf 00; cat >/dev/null");
    await expect(open({}, { idleTimeoutMs: 2500 }).heads()).rejects.toThrow("sends nothing for 2.5 s");
    line.pace(1);
    await expect(open({}, { idleTimeoutMs: 200 }).heads()).rejects.toThrow("sends nothing for 0.2 s");
    await waitUntil(() => line.openConnections() === 0);
  });

  test("a server that sends too slowly is given up", async () => {
    const { open, sshd } = await withCommit();
    sshd.serve("while printf f; do sleep 0.1; done");
    const source = open({}, { minimumRate: { bytes: 1000, withinMs: 300 } });
    await expect(source.heads()).rejects.toThrow("less than 1000 bytes");
  });

  test("closing ends a poll that gets no answer", async () => {
    const { open, sshd, line } = await withCommit();
    sshd.serve("cat >started");
    const source = open();
    const failed = source.heads().catch(formatError);
    await waitUntil(() => existsSync(join(sshd.folder, "started")));
    await source.close();
    expect(await failed).toContain("this program is stopping");
    await waitUntil(() => line.openConnections() === 0);
  });
});
