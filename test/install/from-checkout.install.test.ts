import { execFile, spawn } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { VERSION } from "../../shared/version.ts";
import { containerdFolder } from "../node/containerd.ts";
import { waitFor } from "../support/wait.ts";
import { baseOptions } from "./images.ts";

const run = promisify(execFile);

it("release/install.sh puts the agent's image into the cluster's containerd, and installs the commands", async () => {
  const home = await mkdtemp(join(tmpdir(), "skerry-install-"));
  const [checkout, socket, programs] = [join(home, "skerry"), join(home, "containerd.sock"), await containerdFolder()];
  await run("git", ["clone", "--quiet", join(import.meta.dirname, "../.."), checkout]);

  // The machine has no k3s, so its two subcommands go to a real containerd and to a fixed text.
  await writeFile(join(home, "containerd.toml"), 'version = 3\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n');
  const places = ["--root", join(home, "root"), "--state", join(home, "state"), "--address", socket];
  const containerd = spawn(join(programs, "containerd"), ["--config", join(home, "containerd.toml"), ...places], {
    stdio: "ignore",
  });
  onTestFinished(async () => {
    containerd.kill();
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  });
  const k3s = join(home, "bin/k3s");
  await mkdir(join(home, "bin"));
  const script = `#!/bin/sh
command=$1 && shift
[ "$command" = ctr ] && exec ${programs}/ctr --address ${socket} --namespace k8s.io "$@"
[ "$command $*" = "kubectl config view --raw" ] && echo "kind: Config"
`;
  await writeFile(k3s, script, { mode: 0o755 });
  await waitFor(() => run(k3s, ["ctr", "version"]));

  const env = {
    ...process.env,
    HOME: home,
    PATH: `${home}/bin:${process.env["PATH"]}`,
    BUILDAH_ISOLATION: "chroot",
    npm_config_userconfig: join(homedir(), ".npmrc"),
    npm_config_cache: join(homedir(), ".npm"),
  };
  await run(join(checkout, "release/install.sh"), await baseOptions(), { cwd: home, env, maxBuffer: 2 ** 26 });

  const image = `localhost/skerry-agent:${VERSION}`;
  expect((await run(k3s, ["ctr", "images", "ls", "--quiet"])).stdout.split("\n")).toContain(image);
  for (const name of ["skerry", "skerry-agent", "skerry-hub"]) {
    expect((await run(join(home, ".local/bin", name), ["--version"])).stdout.trim()).toBe(VERSION);
  }
  expect((await run(join(home, ".local/bin/skerry-agent"), ["install", "--help"])).stdout).toContain(image);
  expect(await readFile(join(home, "k3s.yaml"), "utf8")).toBe("kind: Config\n");
  expect((await stat(join(home, "k3s.yaml"))).mode & 0o077).toBe(0);
});
