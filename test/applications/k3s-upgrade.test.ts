import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { runProcess } from "../../cli/run-process.ts";
import { temporaryFile } from "../support/temporary-file.ts";

const read = (file: string) =>
  readFileSync(join(import.meta.dirname, "../../examples/k3s-upgrade/manifests", file), "utf8");
const PLANS = parseAllDocuments(read("plans.yaml")).map((plan) => ({
  version: String(plan.getIn(["spec", "version"])),
  after: String(plan.getIn(["spec", "upgrade", "envs", 0, "value"])),
}));
/** Files stand in for the cluster and the machine. The script gives up after five rounds. */
const SCRIPT = String(parseAllDocuments(read("script.yaml"))[0]?.getIn(["data", "SCRIPT"]))
  .replace("/opt/k3s kubectl get nodes --no-headers", "cat nodes")
  .replace(/\/opt\/k3s kubectl -n kube-system rollout status[^;]*/, "read -r answer <&3 && [ $answer = ready ]")
  .replace(/\/opt\/k3s kubectl -n system-upgrade get plans.*\n.*/, "cat plans")
  .replace("/host/sys/fs/cgroup/", "")
  .replace("/bin/upgrade.sh upgrade", "echo upgrade >&2; cp upgraded nodes")
  .replace("sleep 30", "[ $((round += 1)) -lt 5 ] || exec echo wait >&2");

interface Machine {
  /** The Job runs on the first node. Without nodes, `kubectl` fails. */
  nodes: string[];
  hasCgroupV2?: boolean;
  /** These are the states of the Deployments in kube-system, one for each look. */
  deployments?: string;
  staysDown?: boolean;
  /** Each line has the name of a Plan, its version in spec and status, and whether it is Complete. */
  plans?: string[];
}

/** Says what the Job has done, and how it has ended. */
async function runJob({ version, after }: (typeof PLANS)[number], machine: Machine): Promise<string> {
  const { nodes, hasCgroupV2 = true, deployments = "ready ready ready ready ready", staysDown } = machine;
  const cwd = dirname(temporaryFile("nodes"));
  const listed = nodes.map((node, index) => `box-${index}   Ready   ${node}\n`).join("");
  if (listed !== "") writeFileSync(join(cwd, "nodes"), listed);
  writeFileSync(join(cwd, "upgraded"), staysDown ? listed : listed.replace(/v1\S+/, version.replace("-", "+")));
  writeFileSync(join(cwd, "deployments"), `${deployments.replaceAll(" ", "\n")}\n`);
  writeFileSync(join(cwd, "plans"), (machine.plans ?? []).join("\n"));
  if (hasCgroupV2) writeFileSync(join(cwd, "cgroup.controllers"), "");
  const job = { SCRIPT, AFTER: after, SYSTEM_UPGRADE_NODE_NAME: "box-0", SYSTEM_UPGRADE_PLAN_LATEST_VERSION: version };
  const options = { cwd, env: { ...process.env, ...job } };
  const { error, stdout, stderr } = await runProcess("/bin/sh", ["-ec", 'eval "$SCRIPT" 3<deployments'], options);
  const steps = String(stderr).match(/^(?:upgrade|wait)$/gm) ?? [];
  return [...steps, ...(error ? [`fail: ${String(stdout).trim()}`] : [])].join(", ") || "done";
}

const server = (version: string) => `control-plane,master   9d   ${version}`;

test.each([
  [["v1.31.9+k3s1"], "wait wait"],
  [["v1.32.10+k3s1"], "upgrade wait"],
  [["v1.33.7+k3s1"], "upgrade wait"],
  [["v1.33.7+k3s3"], "done upgrade"],
  [["v1.33.7+k3s3", "v1.32.1+k3s1"], "done wait"],
  [["v1.34.3+k3s3"], "done done"],
  [["v1.34.10+k3s2"], "done done"],
  [["v1.36.0+k3s1"], "done done"],
  [[], "wait wait"],
])("with the servers %j, the Plans of the servers say: %s", async (versions, expected) => {
  const results = await Promise.all(PLANS.slice(0, -1).map((plan) => runJob(plan, { nodes: versions.map(server) })));
  expect(results.join(" ")).toBe(expected);
});

test.each([
  ["v1.33.7+k3s3", "wait"],
  ["v1.34.3+k3s3", "upgrade"],
  ["v1.35.0+k3s1", "upgrade"],
])("with a server of %s, the Plan of another node says: %s", async (version, expected) => {
  for (const plan of PLANS.slice(-1))
    expect(await runJob(plan, { nodes: ["<none>   9d   v1.32.1+k3s1", server(version)] })).toBe(expected);
});

test.each([
  ["v1.33.7-k3s3", "v1.35.0-k3s3", true, /^fail: a minor version is missing/],
  ["v1.33.7-k3s1", "v1.34.3-k3s3", true, /^fail: .*etcd 3.6/],
  ["v1.34.3-k3s3", "v1.35.0-k3s3", false, /^fail: .*no cgroup v2/],
  ["v1.34.3-k3s3", "v1.35.0-k3s3", true, /^upgrade$/],
  ["v1.33.7-k3s3", "v1.34.3-k3s3", false, /^upgrade$/],
])("from %s to %s, with cgroup v2: %s, the Plan says %s", async (after, version, hasCgroupV2, expected) => {
  expect(await runJob({ version, after }, { nodes: [server(after.replace("-", "+"))], hasCgroupV2 })).toMatch(expected);
});

test.each<[string, Partial<Machine>, string]>([
  ["are broken before", { deployments: "broken" }, "wait"],
  ["break after the upgrade", { deployments: "ready broken" }, "upgrade, wait"],
  ["break a minute later", { deployments: "ready ready ready broken" }, "upgrade, wait"],
  ["recover", { deployments: "ready broken ready ready ready" }, "upgrade"],
  ["run, but k3s keeps its version", { staysDown: true }, "upgrade, wait"],
])("if the Deployments in kube-system %s, the Plan does not complete too early", async (_name, machine, expected) => {
  const plan = { version: "v1.34.3-k3s3", after: "v1.33.7-k3s3" };
  expect(await runJob(plan, { nodes: [server("v1.33.7+k3s3")], ...machine })).toBe(expected);
});

test.each([
  ["has passed its checks", "v1.33.7-k3s3 True", "upgrade"],
  ["still checks the upgraded server", "v1.33.7-k3s3 False", "wait"],
  ["is Complete only for an older version", "v1.33.5-k3s1 True", "wait"],
  ["is new to the controller", "<none> <none>", "wait"],
])("if the Plan before it %s, a Plan does not start too early", async (_name, status, expected) => {
  const own = ["k3s-server-1-34", "k3s-agent"].map((name) => `${name} v1.34.3-k3s3 v1.34.3-k3s3 False`);
  const plans = [`k3s-server-1-33 v1.33.7-k3s3 ${status}`, ...own, "os-patch round-1 round-1 False"];
  const plan = { version: "v1.34.3-k3s3", after: "v1.33.7-k3s3" };
  expect(await runJob(plan, { nodes: [server("v1.33.7+k3s3")], plans })).toBe(expected);
});

test("each Plan tolerates the taints of a server", () => {
  for (const plan of parseAllDocuments(read("plans.yaml")))
    expect(plan.toJS()).toMatchObject({ spec: { tolerations: [{ operator: "Exists" }] } });
});
