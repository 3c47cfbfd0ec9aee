import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startFakeRegistry } from "../cli/build/fake-registry.ts";
import { DIGEST } from "../shared/render/sample.ts";
import { freePort } from "../support/free-port.ts";
import { ISOLATED_ENV } from "../support/isolate-git.ts";
import { blockOf } from "../support/page-blocks.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { findBinaries } from "./binaries.ts";
import { findBuildTools } from "./build-tools.ts";
import { sitesOfThisRun } from "./sites.ts";

const block = (start: string): string => blockOf("start/local-cluster.md", start);
const UNTIL_IT_RUNS = ["git init", "skerry join", "mkdir"].map(block).join("");

/** The page's blocks, with what its reader does and sees between them. */
const SCRIPT = `
eventually() { for _ in $(seq 120); do "$@" && return; sleep 2; done; tail ~/trial/*.log; return 1; }
skerry() { case "$1" in join | site) eventually command skerry "$@" ;; *) command skerry "$@" ;; esac; }
k() { kubectl --context kind-kind "$@"; }
ready() { [ "$(k get deployment -n web -o 'jsonpath={.items[*].status.readyReplicas}')" = "$1" ]; }
second() { timeout 120 skerry-agent run --join ~/second.yaml "$@" || echo "exit $?"; }
skerry-agent uninstall --context kind-kind
helm create ~/my-app
sed -i "s|repository: nginx|repository: $REGISTRY/web|; s|tag: .*|tag: v1|" ~/my-app/values.yaml
${UNTIL_IT_RUNS}
ready 1
k get deployment -n web -o wide
cp joins/laptop/laptop.yaml ~/second.yaml
second
second --context kind-kind
kill %2; wait %2; jobs
${/^skerry-agent run .*/m.exec(UNTIL_IT_RUNS)?.[0]}
${block("kubectl")}
eventually ready 1
sed -i 's/replicaCount: 1/replicaCount: 2/' bundles/web/values.yaml
echo 'health: { holdFor: 1s }' >> bundles/web/bundle.yaml
${block("skerry bundle render")}
ready 2
${block("skerry revert")}
eventually ready 1
eventually sh -c 'skerry bundle ls | grep "^web@0.1.1 .*reverted in web"'
head -qn 1 sites/laptop.yaml bundles/web/bundle.yaml
git ls-files schemas
${block("kill")}
echo "left: [$(k get namespace/web namespace/skerry-system clusterrole/skerry-agent --ignore-not-found -o name)]"
k create namespace skerry-system
k create deployment skerry-agent -n skerry-system --image=agent --replicas=0
second --context kind-kind
skerry-agent uninstall --context kind-kind
`;

test("docs/start/local-cluster.md runs the chart of `helm create`, heals it and rolls it back", async ({
  skip,
  task,
}) => {
  expect(UNTIL_IT_RUNS.match(/^skerry/gm)).toHaveLength(6);
  const [[site], tools, { kubectl }] = [await sitesOfThisRun(), await findBuildTools(), await findBinaries()];
  if ("cannotRun" in tools) return skip(tools.cannotRun);
  if (site?.workloads !== true) return skip("the application needs controllers and nodes");
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.tags.set("web:v1", DIGEST).set(`web:${DIGEST}`, DIGEST);
  const kubeconfig = temporaryFile("kubeconfig");
  const [home, bin] = [dirname(kubeconfig), join(dirname(kubeconfig), "bin")];
  // No command may depend on the current context.
  writeFileSync(
    kubeconfig,
    JSON.stringify({ ...JSON.parse(readFileSync(site.kubeconfig, "utf8")), "current-context": "production" }),
  );
  writeFileSync(join(home, ".gitconfig"), "[user]\nname = ada\nemail = ada@example.com\n");
  mkdirSync(bin);
  for (const [name, file] of Object.entries({ kubectl, helm: tools.helm })) symlinkSync(file, join(bin, name));
  for (const name of ["skerry", "skerry-agent", "skerry-hub"]) {
    const program = join(import.meta.dirname, `../../dist/${name}.js`);
    writeFileSync(join(bin, name), `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`, { mode: 0o755 });
  }
  const script = SCRIPT.replaceAll("kind-kind", site.name).replace("--hub 127.0.0.1", `$&:${await freePort()}`);
  const env = {
    ...ISOLATED_ENV,
    HOME: home,
    KUBECONFIG: kubeconfig,
    PATH: `${bin}:${process.env["PATH"]}`,
    REGISTRY: registry.host,
  };
  // The trap ends the hub and the agent after a failure.
  const start = "exec >~/output 2>&1; trap 'kill $(jobs -p) 2>/dev/null || true' EXIT";
  // A script that hangs is ended before the test is, so that the failure shows its output.
  const timeout = task.timeout - 30_000;
  const shell = spawn("bash", ["--norc", "-euc", start + script], { cwd: home, env, timeout, stdio: "ignore" });
  onTestFinished(() => void shell.kill());
  const [code] = await once(shell, "exit");
  const output = readFileSync(join(home, "output"), "utf8");
  expect(code, output).toBe(0);
  expect(output).toMatch(new RegExp(`^web-my-app +1/1 .*/web:v1@${DIGEST}`, "m"));
  expect(output).toMatch(/add --context NAME.*\nexit 2\n.*has an agent \(site laptop of fleet trial\).*\nexit 1/);
  expect(output).toMatch(/=\.\.\/(\S+)\n.*=\.\.\/\.\.\/(\S+)\n\2\n\1\n/);
  expect(output).toContain("left: []");
  const kept = readdirSync(join(home, ".config/skerry"), { recursive: true, withFileTypes: true });
  expect(kept.filter((entry) => entry.isFile())).toEqual([]);
  expect(output).toMatch(/has an agent \(apps\/v1 Deployment skerry-system\/skerry-agent\).*\nexit 1/);
});
