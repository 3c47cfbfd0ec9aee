/**
 * Runs docs/start/first-shop.md as a user who is not root, with Debian's sudo and a Node.js in the
 * home folder. The user, /etc and /usr/local/bin exist only in a mount namespace. A cluster of the
 * lab takes the place of k3s, and test/install runs the two builds that are left out here.
 */
import { execFile, spawnSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { stringify } from "yaml";
import { findTool } from "../../cli/build/content/run-tool.ts";
import { startFakeRegistry } from "../cli/build/fake-registry.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { Undo } from "../lab/demo/undo.ts";
import { startProxy } from "../lab/git/proxy.ts";
import { createRepository } from "../lab/git/repository.ts";
import { startGitServer } from "../lab/git/server.ts";
import { kubeconfigOf, newBox } from "../lab/join/box.ts";
import { bashArguments, SECTIONS } from "../node/first-shop.ts";
import { freePort } from "../support/free-port.ts";
import { skipUnless } from "../support/skip-unless.ts";

const ROOT = join(import.meta.dirname, "../..");
const canRun = existsSync("/usr/bin/sudo") && spawnSync("unshare", ["--mount", "--pid", "--fork", "true"]).status === 0;

/** Sets up the machine as root, and runs bash with the remaining arguments as the user `ada`. */
const MACHINE = `set -eu
dir=$1 node=$2 npm=$3 modules=$4 && shift 4
cp -a /etc "$dir/etc" && cp -r "$dir/rancher" "$dir/etc/" && mount --bind "$dir/etc" /etc
useradd --no-log-init --home-dir "$dir/home" --shell /bin/bash ada
echo 'ada ALL=(ALL:ALL) NOPASSWD: ALL' > /etc/sudoers.d/ada
chown -R ada "$dir/home"
mount --bind "$node" "$dir/home/node/node"
mount --bind -o ro "$npm" "$dir/home/node/package"
mount --bind -o ro "$modules" "$dir/home/skerry/node_modules"
mount --bind "$dir/bin" /usr/local/bin
mount --bind "$dir/lib" /var/lib
cd "$dir/home"
exec setpriv --reuid ada --regid ada --init-groups env -i HOME="$PWD" PATH="$PWD/node:/usr/local/bin:/usr/bin:/bin" bash "$@"`;

/** Like the real one, this k3s can read its kubeconfig and reach containerd only as root. */
const K3S = `#!/bin/sh
case "$*" in
  "kubectl config view --raw") cat /etc/rancher/k3s/k3s.yaml;;
  "ctr images import "*) cp "$4" /var/lib/rancher/k3s/imported;;
  *) exit 1;;
esac
`;

function writeMachine(dir: string, kubeconfig: string): void {
  const put = (file: string, text: string, mode = 0o755): void => {
    mkdirSync(dirname(join(dir, file)), { recursive: true });
    writeFileSync(join(dir, file), text, { mode });
  };
  chmodSync(dir, 0o755);
  put("rancher/k3s/k3s.yaml", kubeconfig, 0o600);
  put("bin/k3s", K3S);
  put("bin/buildah", "");
  put("home/node/node", "");
  put("home/node/npm", '#!/bin/sh\n[ "$1" = ci ] || exec node "$HOME/node/package/bin/npm-cli.js" --offline "$@"\n');
  put("home/.gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n");
  const { scripts: _, ...manifest } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  put("home/skerry/package.json", JSON.stringify(manifest));
  const archive = '`${process.argv[process.argv.indexOf("--to") + 1]}/skerry-agent-amd64.tar`';
  put("home/skerry/release/images.ts", `process.getBuiltinModule("fs").writeFileSync(${archive}, "image");`);
  for (const path of ["dist", "release/install.sh"])
    cpSync(join(ROOT, path), join(dir, "home/skerry", path), {
      recursive: true,
      filter: (file) => !file.endsWith(".map"),
    });
  for (const folder of ["lib/rancher/k3s/agent", "home/node/package", "home/skerry/node_modules"])
    mkdirSync(join(dir, folder), { recursive: true });
}

test(
  "the first guide works at a second attempt, and so does the command with sudo behind a proxy @long",
  skipUnless(canRun, "needs root on Linux, and sudo"),
  async () => {
    const undo = new Undo();
    onTestFinished(() => undo.all());
    const dir = mkdtempSync(join(tmpdir(), "skerry-user-"));
    undo.add(() => rmSync(dir, { recursive: true, force: true, maxRetries: 10 }));
    const [cluster] = (await labClusters(1, undo, { hasRealAgents: true, hasNodes: true })) as [Cluster];
    const { pods } = newBox(cluster, "shop-1", dir);
    undo.add(() => pods.stop());
    const [git, proxy, registry] = [await startGitServer({ root: dir }), await startProxy(), await startFakeRegistry()];
    for (const server of [git, proxy, registry]) undo.add(() => server.stop());
    for (const tag of ["1", "2"]) registry.tags.set(`team/podinfo:6.9.${tag}`, `sha256:${tag.repeat(64)}`);
    createRepository(dir, "shops.git");
    const kubeconfig = stringify(kubeconfigOf(cluster));
    writeMachine(dir, kubeconfig);
    writeFileSync(join(dir, "home/k3s.yaml"), stringify(kubeconfigOf({ ...cluster, adminToken: "of-the-first-k3s" })));

    const image = "--image registry.example.com/skerry-agent:0.2.0";
    // The test of the real node waits for each version, which takes half a minute.
    const guide = [...SECTIONS.values()]
      .join("")
      .replaceAll(/^(?:curl|kubectl|git clone \S+skerry\.git) .*\n| --watch/gm, "")
      .replaceAll("ghcr.io/stefanprodan", `${registry.host}/team`)
      .replace("skerry join create shop-1", "$& | tee ~/join.txt")
      .replace("skerry-agent install", `$& ${image}`);
    const printed = `cd ~/shops/joins/shop-1
    export HTTPS_PROXY=${proxy.url}
    eval "$(grep -o '\`sudo [^\`]*' ~/join.txt | cut -c 2-) ${image}"`;
    const hub = `127.0.0.1:${await freePort()}`;
    const npm = join(realpathSync((await findTool(["npm"])) ?? ""), "../..");
    const machine = ["sh", "-c", MACHINE, "sh", dir, process.execPath, npm, join(ROOT, "node_modules")];
    const bash = bashArguments(guide + printed, { git: `${git.url}/shops.git`, hub });
    const namespaces = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    const { stdout } = await promisify(execFile)("unshare", [...namespaces, ...machine, ...bash]);

    expect(stdout).toContain("~/k3s.yaml did not fit this k3s, and was renewed");
    expect(readFileSync(join(dir, "home/k3s.yaml"), "utf8")).toBe(kubeconfig);
    expect(statSync(join(dir, "home/k3s.yaml")).mode & 0o077).toBe(0);
    expect(readFileSync(join(dir, "lib/rancher/k3s/agent/images/skerry-agent.tar"), "utf8")).toBe("image");
    expect(stdout).toMatch(/published pos@0\.1\.0[^]*published pos@0\.1\.1[^]*published signage@/);
    expect(proxy.asked.map(({ what }) => what)).toContain(`CONNECT ${hub}`);
    const { body } = await ask(cluster, "GET", "/api/v1/namespaces/skerry-system/configmaps");
    expect(JSON.stringify(body)).toContain(proxy.url);
  },
);
