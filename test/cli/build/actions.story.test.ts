import { expect, onTestFinished, test } from "vitest";
import { blockOf } from "../../support/page-blocks.ts";
import { fleetFixture, ROOT_YAML } from "../fleet-fixture.ts";

const DIGEST = `sha256:${"b2".repeat(32)}`;
const SOURCE = blockOf("operate/actions.md", "# bundles/pos/bundle.yaml");
const UNPINNED = blockOf("operate/actions.md", "# bundles/pos/actions/");
const JOB = UNPINNED.replace(":1.5.0", `:1.5.0@${DIGEST}`);

const source = (from: string, to: string) => ({ "bundle.yaml": SOURCE.replace(from, () => to) });
const job = (from: string, to: string) => ({ "actions/printer-test.yaml": JOB.replace(from, () => to) });

async function build(changes: Record<string, string>) {
  const fleet = await fleetFixture(ROOT_YAML);
  onTestFinished(() => fleet.remove());
  const files = { "bundle.yaml": SOURCE, "actions/printer-test.yaml": JOB, ...changes };
  for (const [file, text] of Object.entries(files)) await fleet.write(`bundles/pos/${file}`, text);
  fleet.commit("an action");
  return { fleet, ...(await fleet.skerry("bundle", "build", "bundles/pos")) };
}

test("the manual's example signs its limits and its locked image, and needs a new agent", async () => {
  const lock = `kind: BundleLock/v1\nimages: { "registry.example.com/till-tools:1.5.0": "${DIGEST}" }\n`;
  const { fleet, code, err } = await build({ "actions/printer-test.yaml": UNPINNED, "lock.yaml": lock });
  expect([code, err]).toEqual([0, []]);
  const { out } = await fleet.skerry("bundle", "show", "pos@1.5.0", "-o", "json");
  expect(JSON.parse(out.join("\n")).manifest).toMatchObject({
    minAgent: "0.6.0",
    actions: { "printer-test": { job: "actions/printer-test.json", timeout: "1m", minInterval: "2m", maxPerDay: 6 } },
    images: expect.arrayContaining([expect.objectContaining({ digest: DIGEST })]),
  });
});

test("a diff shows that the Job of an action has become an ordinary Job", async () => {
  const { fleet } = await build({});
  await fleet.write("bundles/pos/bundle.yaml", SOURCE.replace("1.5.0", "1.6.0").replace(/actions:.*/s, ""));
  await fleet.write("bundles/pos/manifests/job.yaml", JOB);
  fleet.commit("an ordinary Job");
  await fleet.skerry("bundle", "build", "bundles/pos");
  const { out, err } = await fleet.skerry("bundle", "diff", "pos@1.5.0", "pos@1.6.0");
  expect([...out, ...err].join("\n")).toContain(
    "- action batch/v1 Job shop/printer-test\n+ batch/v1 Job shop/printer-test",
  );
});

const PATCH = `apiVersion: batch/v1
kind: Job
metadata: { name: printer-test, namespace: shop }
spec: { template: { spec: { containers: [{ name: test, args: ["$(SKERRY_PARAM_COPIES)"] }] } } }
`;

test.each<[string, Record<string, string>]>([
  ["cannot contain $(SKERRY_PARAM_", job("$SKERRY_PARAM_COPIES", "$(SKERRY_PARAM_COPIES)")],
  [
    "into a command (with overlay",
    { "bundle.yaml": `${SOURCE}overlays: [{ sites: { ring: lab }, patch: lab.yaml }]\n`, "lab.yaml": PATCH },
  ],
  ["only the agent may set", job("command:", "env: [{ name: SKERRY_PARAM_X, value: x }]\n          command:")],
  ["there is no bundles/pos/actions/other.yaml", source("actions/printer-test.yaml", "actions/other.yaml")],
  ["apiVersion is missing", { "actions/printer-test.yaml": `${JOB}---\njust: text\n` }],
  ["must not restart", job("Never", "OnFailure")],
  ["cannot set backoffLimit", job("  template:", "  backoffLimit: 2\n  template:")],
  ["cannot set completions", job("  template:", "  completions: 2\n  template:")],
  ["must have one container", job("- name: test", `- { name: b, image: "b@${DIGEST}" }\n        - name: test`)],
  ["must be a Job", job("kind: Job", "kind: CronJob")],
  ["exactly one Job", { "actions/printer-test.yaml": `${JOB}---\n${JOB}` }],
  ["kube-system", job("namespace: shop", "namespace: kube-system")],
  ["hostPID", job("containers:", "hostPID: true\n      containers:")],
  ["also in the bundle's content", source("manifests: manifests", "manifests: .")],
  ["must be anchored", source("^[1-9]$", "[1-9]")],
  ["may be slow", source("^[1-9]$", "^([1-9]+)+$")],
  ["needs `enum` or `pattern`", source("enum: [front, back], ", "")],
  ["must not begin with `-`", source("[front, back]", "[front, --all]")],
  ["must be one of front, back", source("default: front", "default: side")],
  ["must be a duration", source("timeout: 1m", "timeout: soon")],
  ["phase jobs has no objects", source("actions:", "phases: [{ name: jobs, objects: { kind: Job } }]\nactions:")],
])("the build refuses an action with %j", async (message, files) => {
  const { code, err } = await build(files);
  expect([code === 0, err.join("\n")]).toEqual([false, expect.stringContaining(message)]);
});
