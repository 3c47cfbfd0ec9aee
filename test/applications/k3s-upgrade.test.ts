import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { runProcess } from "../../cli/run-process.ts";
import { temporaryFile } from "../support/temporary-file.ts";

const read = (file: string) =>
  readFileSync(join(import.meta.dirname, "../../examples/k3s-upgrade/manifests", file), "utf8");
const PLANS = parseAllDocuments(read("plans.yaml")).map((plan) => ({
  version: String(plan.getIn(["spec", "version"])),
  after: String(plan.getIn(["spec", "upgrade", "envs", 0, "value"])),
}));
/** The script ends where it would upgrade or wait, and says which. */
const SCRIPT = (parse(read("script.yaml")) as { data: { SCRIPT: string } }).data.SCRIPT.replace(
  "/opt/k3s kubectl get nodes --no-headers",
  "cat nodes",
)
  .replace("/bin/upgrade.sh", "echo")
  .replace("sleep 30", "exec echo wait");

/** Runs the Job of a Plan on the first of `nodes`. Without nodes, `kubectl` fails. */
async function runJob({ version, after }: (typeof PLANS)[number], ...nodes: string[]): Promise<string> {
  const file = temporaryFile("nodes");
  if (nodes.length > 0) writeFileSync(file, nodes.map((node, index) => `box-${index}   Ready   ${node}\n`).join(""));
  const job = { SCRIPT, AFTER: after, SYSTEM_UPGRADE_NODE_NAME: "box-0", SYSTEM_UPGRADE_PLAN_LATEST_VERSION: version };
  const options = { cwd: dirname(file), env: { ...process.env, ...job } };
  const { error, stdout } = await runProcess("/bin/sh", ["-ec", 'eval "$SCRIPT"'], options);
  return error ? "fail" : stdout.toString().trim().split("\n").at(-1) || "done";
}

const server = (version: string) => `control-plane,master   9d   ${version}`;

test.each([
  [["v1.31.9+k3s1"], "wait wait"],
  [["v1.32.10+k3s1"], "upgrade wait"],
  [["v1.33.1+k3s1"], "upgrade wait"],
  [["v1.33.5+k3s1"], "done upgrade"],
  [["v1.33.5+k3s1", "v1.32.1+k3s1"], "done wait"],
  [["v1.34.3+k3s1"], "done done"],
  [["v1.34.10+k3s2"], "done done"],
  [["v1.36.0+k3s1"], "done done"],
  [[], "wait wait"],
])("with the servers %j, the Plans of the servers say: %s", async (versions, expected) => {
  const results = await Promise.all(PLANS.slice(0, -1).map((plan) => runJob(plan, ...versions.map(server))));
  expect(results.join(" ")).toBe(expected);
});

test.each([
  ["v1.33.5+k3s1", "wait"],
  ["v1.34.3+k3s1", "upgrade"],
  ["v1.35.0+k3s1", "upgrade"],
])("with a server of %s, the Plan of another node says: %s", async (version, expected) => {
  for (const plan of PLANS.slice(-1))
    expect(await runJob(plan, "<none>   9d   v1.32.1+k3s1", server(version))).toBe(expected);
});

test("a Plan that would skip a minor version fails", async () => {
  expect(await runJob({ version: "v1.35.0-k3s1", after: "v1.33.5-k3s1" }, server("v1.33.5+k3s1"))).toBe("fail");
});
