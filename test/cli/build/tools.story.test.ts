import { readFileSync, symlinkSync } from "node:fs";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { findTool, runTool } from "../../../cli/build/content/run-tool.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture } from "../fleet-fixture.ts";
import { type FakePath, fakePath } from "./fake-path.ts";

const CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop }\n";
const KUSTOMIZE = `if [ "$1" = version ]; then echo v5.8.2; exit; fi\n/bin/cat "$2/out.yaml"`;
const HELM = `if [ "$1" = version ]; then echo v4.3.1; exit; fi\n/bin/cat "$3/out.yaml"`;
const SOURCE = "bundles/pos/bundle.yaml";

let fleet: FleetFixture;
let tools: FakePath;
beforeAll(async () => {
  fleet = await fleetFixture();
  tools = await fakePath(fleet.base);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await fleet.remove();
});

/** Builds with this content and these files, then resets the commit. */
async function build(content: string, files: Record<string, string> = {}) {
  const before = fleet.git("rev-parse", "HEAD").trim();
  await fleet.write(SOURCE, BUNDLE_YAML.replace(/content: .*/, `content: ${content}`));
  for (const [file, text] of Object.entries(files)) await fleet.write(`bundles/pos/${file}`, text);
  fleet.commit("content");
  const { code, out, err } = await fleet.skerry("bundle", "build", "bundles/pos");
  const staged = code === 0 ? readFileSync(out[1] ?? "", "utf8") : "{}";
  fleet.git("reset", "--quiet", "--hard", before);
  return { code, err, manifest: JSON.parse(staged) };
}

describe("kustomize", () => {
  const content = "{ kustomize: . }";
  const files = { "kustomization.yaml": "resources: [out.yaml]\n", "out.yaml": CONFIG_MAP };

  test("renders the committed files, and the manifest has its version", async () => {
    await tools.put("kustomize", KUSTOMIZE);
    const { manifest, err } = await build(content, files);
    expect(err).toEqual([]);
    expect(manifest.source.inputs).toEqual({ kustomize: "v5.8.2" });
    expect(manifest.files.map(({ path }: { path: string }) => path)).toEqual(["00-configmap-a.json"]);
  });

  test("kubectl can replace kustomize", async () => {
    await tools.take("kustomize");
    await tools.put(
      "kubectl",
      `if [ "$1" = version ]; then echo "Client Version: v1.36.3"; echo "Kustomize Version: v5.8.2"; exit; fi\n/bin/cat "$2/out.yaml"`,
    );
    const { manifest } = await build(content, files);
    expect(manifest.source.inputs).toEqual({ kustomize: "v5.8.2" });
    await tools.take("kubectl");
  });

  test("a missing kustomize is named, with the place to get it", async () => {
    const { err } = await build(content, files);
    expect(err).toEqual([
      expect.stringMatching(/^config: neither kustomize nor kubectl is on the PATH \(.*yaml:4 .*; install kustomize/),
    ]);
  });

  test.each([
    [
      "a failure, with its message",
      'echo "no such base: $2/x" >&2; exit 1',
      /exit code 1\): no such base: bundles\/pos\/x/,
    ],
    ["output that is not YAML", "echo '{ broken: ['", /^malformed: not YAML/],
    ["output without an object", "echo 'just: text'", /^malformed: not a Kubernetes object/],
    ["no output", "exit 0", /^config: the rendered output has no Kubernetes object/],
    ["a kill", "kill -9 $$", /failed \(SIGKILL\)/],
  ])("reports %s", async (_, script, words) => {
    await tools.put("kustomize", `if [ "$1" = version ]; then echo v5.8.2; exit; fi\n${script}`);
    const { code, err } = await build(content, files);
    expect([code, err]).toEqual([1, [expect.stringMatching(words)]]);
    expect(err[0]).not.toContain("/tmp/");
  });

  test("a kustomize without a version is refused", async () => {
    await tools.put("kustomize", 'echo "(devel)"');
    const { err } = await build(content, files);
    expect(err).toEqual([
      expect.stringMatching(/^config: cannot find the version of kustomize in its output: \(devel\)/),
    ]);
  });

  test("its output to stderr becomes a warning", async () => {
    await tools.put("kustomize", `${KUSTOMIZE}\necho "# Warning: 'bases' is deprecated" >&2`);
    const { code, err } = await build(content, files);
    expect([code, err]).toEqual([0, ["warning: bundles/pos: kustomize: # Warning: 'bases' is deprecated"]]);
  });

  test("it gets no credentials and settings of the user", async () => {
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
    vi.stubEnv("KUBECONFIG", "/home/ada/.kube/config");
    const script = `${CONFIG_MAP}data:\n`.replaceAll("\n", "\\n");
    await tools.put(
      "kustomize",
      `if [ "$1" = version ]; then echo v5.8.2; exit; fi\nprintf '${script}'\n/usr/bin/env | while read -r line; do echo "# $line"; done\n/usr/bin/env | while IFS== read -r key value; do echo "  $key: 'x'"; done`,
    );
    const seen: string[] = [];
    await build(content, files).then(async ({ err, manifest }) => {
      expect(err).toEqual([]);
      const path = join(fleet.folder, ".skerry/pos/1.4.2/files", manifest.files[0].path);
      const { data } = JSON.parse(readFileSync(path, "utf8"));
      seen.push(...Object.keys(data));
    });
    expect(seen).not.toContain("AWS_SECRET_ACCESS_KEY");
    expect(seen.filter((key) => !/^(?:HELM_|XDG_|GIT_|.*_PROXY$)/.test(key)).toSorted()).toEqual([
      "HOME",
      "KUBECONFIG",
      "LC_ALL",
      "PATH",
      "PWD",
      "TMPDIR",
      "TZ",
      ...(seen.includes("_") ? ["_"] : []),
    ]);
  });

  test.each([
    "resources: [out.yaml, 'https://example.com/x.yaml']",
    "resources:\n  - github.com/argoproj/argo-cd/manifests",
    "components: ['git@example.com:a/b.git']",
    "patches: [{ path: 'http://example.com/p.yaml' }]",
    "bases: ['../../base?ref=v1']",
  ])("a base on another machine is refused before kustomize runs: %s", async (text) => {
    await tools.put("kustomize", "echo started >&2; exit 1");
    const overlay = { ...files, "overlay/kustomization.yaml": `namespace: shop\n${text}\n` };
    const { err } = await build("{ kustomize: overlay }", overlay);
    expect(err).toEqual([
      expect.stringMatching(
        /^unsupported: .* is on another machine \(bundles\/pos\/overlay\/kustomization\.yaml:[23]\)/,
      ),
    ]);
  });

  test.each(["../../..", "../../../../etc", "/etc"])(
    "a base outside the repository, or around the bundle, is refused: %s",
    async (base) => {
      await tools.put("kustomize", "echo started >&2; exit 1");
      const more = {
        "kustomization.yaml": "resources: [out.yaml, overlay/]\n",
        "overlay/kustomization.yaml": `resources: ["${base}"]\n`,
      };
      const { err } = await build(content, { ...files, ...more });
      expect(err[0]).toMatch(
        base === "/etc"
          ? /^config: /
          : /^unsupported: .* (?:is outside the repository|contains the bundle's own folder) \(.*overlay/,
      );
    },
  );

  test("an unused kustomization is ignored", async () => {
    await tools.put("kustomize", KUSTOMIZE);
    const more = {
      "unused/kustomization.yaml": "resources: [../../elsewhere]\n",
      "old/kustomization.yaml": "{ broken",
    };
    expect(await build(content, { ...files, ...more })).toMatchObject({ code: 0, err: [] });
  });

  test("a symbolic link is refused", async () => {
    await fleet.write("bundles/pos/x", "");
    symlinkSync("/etc/passwd", join(fleet.folder, "bundles/pos/link"));
    const { err } = await build(content, files);
    expect(err).toEqual([expect.stringMatching(/^unsupported: symbolic links .*\(bundles\/pos\/link\)/)]);
  });
});

describe("helm", () => {
  const content = "{ helm: chart, values: values.yaml, namespace: shop }";
  const rendered = (text: string) => `---\n# Source: till/templates/a.yaml\n${text}`;
  const files = (text: string) => ({
    "chart/Chart.yaml": "apiVersion: v2\nname: till\nversion: 1.0.0\n",
    "chart/out.yaml": rendered(text),
    "values.yaml": "{}\n",
  });
  const noNamespace = CONFIG_MAP.replace(", namespace: shop", "");

  test("the manifest has the versions of Helm and Kubernetes, and objects get the namespace", async () => {
    await tools.put("helm", `echo "$@" >> ${fleet.base}/calls\n${HELM}`);
    const { manifest, err } = await build(content, files(noNamespace));
    expect(err).toEqual([]);
    expect(manifest.source.inputs).toEqual({ helm: "v4.3.1", kubernetes: "v1.30.0" });
    const object = readFileSync(join(fleet.folder, ".skerry/pos/1.4.2/files/00-configmap-a.json"), "utf8");
    expect(JSON.parse(object).metadata).toEqual({ name: "a", namespace: "shop" });
    const calls = readFileSync(join(fleet.base, "calls"), "utf8").split("\n");
    expect(calls[1]).toMatch(
      /^template pos \S+\/chart --include-crds --kube-version v1\.30\.0 --namespace shop --values \S+\/values\.yaml --api-versions v1,\S+ --api-versions \d+$/,
    );
  });

  test("hooks for only one event are refused, and tests are left out", async () => {
    const hook = (name: string, on: string) =>
      `${noNamespace.replace("name: a", `name: ${name}, annotations: { helm.sh/hook: "${on}" }`)}---\n# Source: till/templates/${name}.yaml\n`;
    await tools.put("helm", HELM);
    const tested = await build(content, files(hook("t", "test") + noNamespace));
    expect(tested.err).toEqual([]);
    expect(tested.manifest.files).toHaveLength(1);
    const { err } = await build(content, files(hook("mm", "pre-upgrade") + hook("nn", "post-install") + noNamespace));
    expect(err).toEqual([
      expect.stringMatching(/^unsupported: the Helm hook pre-upgrade .* \(\S+a\.yaml v1 ConfigMap mm\)/),
      expect.stringMatching(/^unsupported: the Helm hook post-install .* \(\S+mm\.yaml v1 ConfigMap nn\)/),
    ]);
  });

  test("the hooks of skipHooks are left out, even with a random name", async () => {
    const hook = `metadata: { name: cleanup-1, annotations: { helm.sh/hook: pre-delete } }`;
    const random = `apiVersion: v1\\nkind: Pod\\nmetadata: { name: ping-$$, annotations: { helm.sh/hook: test } }\\n`;
    await tools.put("helm", `${HELM}\n[ "$1" = version ] || printf -- '---\\n'"${random}"`);
    const chart = files(`${noNamespace}---\napiVersion: batch/v1\nkind: Job\n${hook}\n`);
    const { err, manifest } = await build(
      "{ helm: chart, namespace: shop, skipHooks: ['cleanup-*', 'ping-*', other] }",
      chart,
    );
    expect(err).toEqual([
      "warning: bundles/pos/bundle.yaml:4 /content/skipHooks/2: the bundle has no hook named other, so correct or remove this name",
    ]);
    expect(manifest.files.map(({ path }: { path: string }) => path)).toEqual(["00-configmap-a.json"]);
  });

  test("objects that need certain APIs are refused, unless apiVersions is set", async () => {
    const monitor = "apiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: { name: a }\n";
    const chart = {
      ...files(noNamespace),
      "chart/more.yaml": `---\n# Source: till/templates/a.yaml\n${monitor}`,
      "chart/templates/a.yaml": '{{ if .Capabilities.APIVersions.Has "monitoring.coreos.com/v1" }}{{ end }}\n',
      "values.yaml": "# greeting: hello\n",
    };
    const more = `case "$*" in *"--api-versions monitoring.coreos.com/v1"*) /bin/cat "$3/more.yaml";; esac`;
    await tools.put("helm", `${HELM}\n${more}`);
    expect(await build(content, chart)).toMatchObject({
      code: 1,
      err: [
        expect.stringMatching(
          /^policy: the chart leaves out the ServiceMonitor a, .*content\.apiVersions, such as monitoring\.coreos\.com\/v1,/,
        ),
      ],
    });
    const buildWith = (apis: string) => build(`{ helm: chart, namespace: shop, apiVersions: [${apis}] }`, chart);
    expect(await buildWith("")).toMatchObject({ err: [], manifest: { files: [{}] } });
    expect(await buildWith("monitoring.coreos.com/v1")).toMatchObject({ err: [], manifest: { files: [{}, {}] } });
    const object = readFileSync(join(fleet.folder, ".skerry/pos/1.4.2/files/01-servicemonitor-a.json"), "utf8");
    expect(JSON.parse(object).metadata).toEqual({ name: "a", namespace: "shop" });
  });

  test("kubeVersion sets the version of Kubernetes for the chart", async () => {
    await tools.put("helm", HELM);
    const { manifest } = await build("{ helm: chart, namespace: shop, kubeVersion: '1.33' }", files(noNamespace));
    expect(manifest.source.inputs.kubernetes).toBe("v1.33.0");
    const { err } = await build("{ helm: chart, namespace: shop, kubeVersion: 1.30 }", files(noNamespace));
    expect(err[0]).toContain("must be text: quote it");
    const words = "chart requires kubeVersion: >=1.32.0-0";
    await tools.put("helm", `${HELM}\n[ "$1" = version ] || { echo "${words}" >&2; exit 1; }`);
    expect((await build(content, files(noNamespace))).err[0]).toContain("content.kubeVersion");
  });

  test("a chart with random output is refused; a template may read the current time", async () => {
    await tools.put("helm", `${HELM}\n[ "$1" = version ] || echo "data: { password: \\"$$\\" }"`);
    const { err } = await build(content, files(noNamespace));
    expect(err).toEqual([
      expect.stringMatching(/^unsupported: bundles\/pos\/chart\/templates\/a\.yaml renders .* differently each time/),
    ]);
    await tools.put("helm", HELM);
    const { err: warnings } = await build(content, {
      ...files(noNamespace),
      "chart/templates/a.yaml": 'a: 1\n{{/* not now */}}\nb: {{ now | date "2006" }}\n',
    });
    expect(warnings).toEqual([]);
  });

  test("files that are not committed are named", async () => {
    const { "values.yaml": _, ...others } = files(noNamespace);
    expect((await build(content, others)).err[0]).toMatch(
      /^config: there is no bundles\/pos\/values\.yaml in the commit \(.*:4 \/content\/values\)/,
    );
    expect((await build("{ helm: redis, namespace: shop }")).err[0]).toMatch(/repository, name, version/);
  });

  test("a missing helm is named, with the place to get it", async () => {
    await tools.take("helm");
    const { err } = await build(content, files(noNamespace));
    expect(err).toEqual([
      expect.stringMatching(/^config: helm is not on the PATH \(.*:4 \/content\/helm\); install it/),
    ]);
  });
});

describe("a tool that", () => {
  const run = async (script: string, timeoutMs = 120_000) => {
    const limits = { timeoutMs, maxBytes: 1_000_000 };
    await tools.put("tool", script);
    return await runTool({ file: (await findTool(["tool"])) ?? "", args: ["go"], home: fleet.base, ...limits });
  };

  test("hangs is killed at its deadline", async () => {
    await expect(run("exec /bin/sleep 600", 300)).rejects.toMatchObject({
      code: "config",
      message: "tool go did not end within 0.3 s",
    });
  });

  test("prints too much is killed", async () => {
    const before = process.memoryUsage().rss;
    await expect(run("exec /usr/bin/yes")).rejects.toMatchObject({
      message: "tool go printed more than 1000000 bytes",
    });
    expect(process.memoryUsage().rss - before).toBeLessThan(200e6);
  });

  test("is not executable is not found", async () => {
    await tools.put("tool", "");
    const file = join(fleet.base, "bin/tool");
    await chmod(file, 0o644);
    expect(await findTool(["tool"])).toBeNull();
    await expect(runTool({ file, args: ["go"], home: fleet.base })).rejects.toMatchObject({ code: "config" });
  });

  test("is in a relative folder of PATH is not found", async () => {
    await tools.put("tool", "");
    expect(await findTool(["tool"], ".:bin:")).toBeNull();
  });
});
