/** Sets up a fleet whose repository is reachable only over SSH, and rolls out a release in it. */
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { ISOLATED_ENV } from "../../support/isolate-git.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";
import { ask, type Cluster } from "../demo/cluster.ts";
import { labClusters } from "../demo/clusters.ts";
import { type Program, startProgram } from "../demo/program.ts";
import type { Undo } from "../demo/undo.ts";
import { createRepository } from "./repository.ts";
import { newSshKey, type Sshd, startSshd } from "./sshd.ts";

export const SLOWLY = { everyMs: 2000 };

export interface SshFleet {
  sshd: Sshd;
  clone: string;
  /** This is the hub.yaml that `skerry init` writes. */
  config: string;
  git(...args: string[]): string;
  /** Runs a command of `skerry` or `skerry-hub` in the clone. Rejects with its output. */
  run(line: string, env?: Record<string, string>): Promise<string>;
  start(program: string, config: string): Program;
  /** Replaces the repository's deploy key with the key in this output of `skerry init`. */
  grant(output: string): void;
}

/** The user has cloned through the alias `forge`, and has a hashed known_hosts, as on Debian. */
export async function cloneOverSsh(undo: Undo, programs: string): Promise<SshFleet> {
  const sshd = await startSshd();
  undo.add(() => sshd.stop());
  const { folder: home, user, port } = sshd;
  const clone = join(home, "shops");
  const ownKey = newSshKey(join(home, "ada"));
  sshd.allow(ownKey);
  writeFileSync(join(home, ".gitconfig"), "[user]\nname = Ada\nemail = ada@example.com\n");
  writeFileSync(
    join(home, "ssh_config"),
    `Host forge
HostName 127.0.0.1
Port ${port}
Host *
IdentityFile ${home}/ada
UserKnownHostsFile ${home}/known_hosts
GlobalKnownHostsFile /dev/null
HashKnownHosts yes
StrictHostKeyChecking accept-new
KexAlgorithms ecdh-sha2-nistp256
`,
  );
  const options = { cwd: clone, env: { PATH: process.env["PATH"], HOME: home, ...ISOLATED_ENV } };
  const git = (...args: string[]) => execFileSync("git", args, { ...options, stdio: "pipe", encoding: "utf8" }).trim();
  const origin = `ssh://${user}@forge${createRepository(home, "shops.git")}`;
  mkdirSync(clone);
  git("clone", "--config", `core.sshCommand=ssh -F ${home}/ssh_config`, origin, ".");
  return {
    sshd,
    clone,
    config: join(home, ".config/skerry/fleets/shops/hub/hub.yaml"),
    git,
    run: (line, env) =>
      new Promise((resolve, reject) => {
        const [program, ...args] = line.split(" ");
        execFile(
          process.execPath,
          [join(programs, `${program}.js`), ...args],
          { ...options, env: { ...options.env, ...env } },
          (error, out, err) => (error === null ? resolve(out + err) : reject(new Error(`${line}\n${out}${err}`))),
        );
      }),
    start: (name, config) => {
      const args = ["run", "--config", config];
      const program = startProgram(name, join(programs, `${name}.js`), args, join(home, `${name}.log`));
      undo.add(() => program.stop());
      return program;
    },
    grant: (output) => sshd.allow(ownKey, /ssh-ed25519 \S+ skerry-hub/.exec(output)?.[0] ?? ""),
  };
}

/** Goes from `skerry init` to a site that runs a release, and then stops the hub and the agent. */
export async function releaseOverSsh(undo: Undo, fleet: SshFleet): Promise<void> {
  const { clone, config, run } = fleet;
  const output = await run(`skerry init --hub 127.0.0.1:${await freePort()}`);
  const forge = await statusApi(undo);
  const status = `  status: { kind: github, api: "${forge.url}", project: acme/shops, tokenFile: token }`;
  writeFileSync(config, readFileSync(config, "utf8").replace("poll: 10s", `${status}\npoll: 2s`));

  // People may start the hub before they add its key.
  const hub = fleet.start("skerry-hub", config);
  await hub.line((entry) => JSON.stringify(entry).includes("refuses the hub's deploy key"), PATIENCE_MS);
  fleet.grant(output);
  await hub.line(({ msg }) => msg === "ready", PATIENCE_MS);
  await expectSoundHub(fleet, config);

  const [cluster] = (await labClusters(1, undo)) as [Cluster];
  const agent = await joinSite(fleet, cluster);

  mkdirSync(join(clone, "bundles/pos"), { recursive: true });
  writeFileSync(
    join(clone, "bundles/pos/pos.yaml"),
    `{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: till, namespace: shop }, data: { greeting: hello } }
`,
  );
  await run("skerry release pos");
  const commit = fleet.git("log", "-1", "--format=%H", "rollouts");
  await waitFor(async () => {
    const { body } = await ask(cluster, "GET", "/api/v1/namespaces/shop/configmaps/till");
    expect(body).toMatchObject({ data: { greeting: "hello" } });
    expect(forge.paths).toContainEqual(expect.stringContaining(`/repos/acme/shops/statuses/${commit}`));
  }, SLOWLY);
  await agent.stop();
  await hub.stop();
}

/** Starts an agent for the cluster, and accepts it as a site. */
export async function joinSite(fleet: SshFleet, cluster: Cluster, site = "shop-1"): Promise<Program> {
  const { run } = fleet;
  await waitFor(() => run(`skerry join create ${site}`), SLOWLY);
  const agent = startMachine(fleet, cluster, site, site);
  await waitFor(async () => expect(await run(`skerry site accept --batch ${site}`)).toContain("published"), SLOWLY);
  return agent;
}

/** Starts an agent with the join file that a batch has for its site. */
export function startMachine(fleet: SshFleet, cluster: Cluster, batch: string, site: string): Program {
  const agentConfig = join(fleet.sshd.folder, `${site}.yaml`);
  writeFileSync(
    agentConfig,
    `join: ${fleet.clone}/joins/${batch}/${site}.yaml
dataDir: ${site}
kube: { server: "${cluster.server}", tokenFile: ${cluster.agentTokenFile}${cluster.caFile === null ? "" : `, caFile: ${cluster.caFile}`} }
reconnect: { within: 0s, atMost: 1s }
page: none
`,
  );
  return fleet.start("skerry-agent", agentConfig);
}

/** The machine of the tests may have no synchronized clock, which `doctor` also reports. */
export async function expectSoundHub({ run }: SshFleet, config: string): Promise<void> {
  const findings = await run(`skerry-hub doctor --config ${config}`).catch(String);
  expect(findings).toMatch(/^ok +source +ssh:.*\nok +root/m);
  expect(findings).not.toMatch(/^wrong +(?!clock)\w/m);
}

async function statusApi(undo: Undo): Promise<{ url: string; paths: string[] }> {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    paths.push(request.url ?? "");
    response.writeHead(201, { "content-length": 2 }).end("{}");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  undo.add(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, paths };
}
