import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { ScriptedHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { imageOf, noise } from "../../support/oci-image.ts";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { startApplication } from "./application-repository.ts";
import { ADA, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const SKERRY = join(import.meta.dirname, "../../../dist/skerry.js");

/** Runs the lines of a job as a runner does: in a shallow clone, where Git knows no user. */
async function runJob(fleet: ReleaseFleet, name: string, lines: readonly string[], more: object): Promise<string> {
  const clone = fleet.clone(name, "--depth=1");
  clone.git("checkout", "--quiet", "--detach");
  // GitHub's checkout leaves such a header, whose token opens only the fleet repository.
  clone.git("config", "http.extraHeader", `Authorization: Basic ${btoa("job:token")}`);
  const env = {
    PATH: process.env["PATH"],
    HOME: clone.base,
    GIT_CONFIG_NOSYSTEM: "1",
    RUNNER_TEMP: clone.base,
    TMPDIR: clone.base,
    CI_SERVER_HOST: "git.example.com",
    CI_SERVER_PORT: "443",
    CI_PROJECT_PATH: "fleet",
    GIT_CONFIG_COUNT: "1",
    GIT_CONFIG_KEY_0: `url.file://${fleet.origin}.insteadOf`,
    GIT_CONFIG_VALUE_0: "https://oauth2:token@git.example.com:443/fleet.git",
    ...more,
  };
  const script = [`skerry() { "${process.execPath}" "${SKERRY}" "$@"; }`, 'npm() { echo "npm $*"; }', ...lines].join(
    "\n",
  );
  return (await promisify(execFile)("sh", ["-ec", script], { cwd: clone.folder, env })).stdout;
}

type Variables = Readonly<Record<string, string>>;

/** The lines of a job, and the variables that the runner gives it of those that are set. */
const JOBS = {
  github: (fleet: ReleaseFleet, job: string, set: Variables): [string[], Variables] => {
    const { jobs, env } = parse(fleet.read(".github/workflows/skerry.yml")) as {
      env: Variables;
      jobs: Record<string, { steps: { run?: string; env?: Variables }[] }>;
    };
    const steps = jobs[job]?.steps ?? [];
    const named = [env, ...steps.map((step) => step.env ?? {})].flatMap((each) => Object.entries(each));
    const values = named.map(([name, value]) => [name, set[/\.(\w+)/.exec(value)?.[1] ?? ""] ?? ""]);
    return [steps.flatMap(({ run }) => run ?? []), Object.fromEntries(values)];
  },
  gitlab: (fleet: ReleaseFleet, job: string, set: Variables): [string[], Variables] => {
    const { include } = parse(fleet.read(".gitlab-ci.yml")) as { include: [{ local: string }] };
    const jobs = parse(fleet.read(include[0].local)) as Record<string, Record<string, string[]>>;
    const lines = [...(jobs[".skerry"]?.["before_script"] ?? []), ...(jobs[`skerry-${job}`]?.["script"] ?? [])];
    return [lines, { ...set, SKERRY_RELEASE_KEY: join(fleet.base, "ada"), SKERRY_PUSH_TOKEN: "token" }];
  },
};

test.each(["github", "gitlab"] as const)("the pipeline for %s releases private content and images", async (kind) => {
  const [fleet, registry] = await Promise.all([releaseFleet(), startFakeRegistry()]);
  onTestFinished(() => registry.stop());
  const image = imageOf([noise("app", 100)]);
  const auth = btoa("ci:secret");
  registry.instead = ({ url = "", headers }, response) => {
    const digest = /sha256:\w+$/.exec(url)?.[0] ?? image.digest;
    if (headers.authorization !== `Basic ${auth}`)
      response.writeHead(401, { "www-authenticate": 'Basic realm="r"' }).end();
    else response.writeHead(200, { "docker-content-digest": digest }).end(image.blobs.get(digest));
    return true;
  };
  const [mirror, token] = [join(fleet.base, "mirror"), "a-long-random-word"];
  const hub = await serveApi(new ScriptedHub(), { mirror, token });
  const app = await startApplication(fleet);
  const set = {
    GIT_CREDENTIALS: app.login,
    SKERRY_PACKAGE: "https://example.com/skerry.tgz",
    SKERRY_RELEASE_KEY: readFileSync(join(fleet.base, "ada"), "utf8").trim(),
    SKERRY_RELEASE_TOKEN: token,
    DOCKER_AUTH_CONFIG: JSON.stringify({ auths: { [registry.host]: { auth } } }),
  };
  const run = (name: string, job: string, variables: Variables) => {
    const [lines, env] = JOBS[kind](fleet, job, variables);
    return runJob(fleet, name, lines, { ...env, SKERRY_HUB: hub.url });
  };
  await fleet.ok("release", "pos", ...ADA);
  const instructions = (await fleet.ok("init", "--pipeline", kind)).join();
  expect(instructions).not.toMatch(/Start the hub|--new-hub/);
  expect(Object.keys(set).filter((name) => !instructions.includes(name))).toEqual([]);
  const source = BUNDLE_YAML.replace(/manifests: [\w./]+/, `manifests: { git: "${app.url}", branch: main }`);
  await fleet.write("bundles/pos/bundle.yaml", `${source}imageMirror: { platforms: [linux/amd64] }\n`);
  const till = TILL_YAML.replace("replicas: 2", "replicas: 3").replace(/image: .*/, `image: ${registry.host}/till:2`);
  app.commit({ "till.yaml": till });
  fleet.commit("more tills");
  fleet.git("push", "--quiet");
  const refs = fleet.refs();
  await expect(run("unset", "check", {})).rejects.toMatchObject({
    stdout: "",
    stderr: expect.stringContaining("SKERRY_PACKAGE"),
  });
  expect(await run("check", "check", set)).toMatch(/^npm install --global https:.*\/spec\/replicas: 2 -> 3/s);
  expect(fleet.refs()).toBe(refs);
  await run("release", "release", set);
  expect(existsSync(join(mirror, imagePath.blob(image.layers[0]?.digest ?? "")))).toBe(true);
  fleet.git("pull", "--quiet");
  expect(fleet.git("log", "-1", "--format=%s, by %an, committed by %cn")).toBe(
    "Roll out pos 1.4.3, by Lab, committed by skerry\n",
  );
});

test("files of people are not replaced", async () => {
  const fleet = await releaseFleet();
  await fleet.write(".gitlab-ci.yml", "mine: {}\n");
  await fleet.write(".github/workflows/skerry.yml", "name: mine\n");
  expect(await fleet.ok("init", "--pipeline", "gitlab")).toContain(
    "Add to .gitlab-ci.yml: include: [{ local: .gitlab/skerry.yml }]",
  );
  expect((await fleet.skerry("init", "--pipeline", "github")).code).toBe(2);
  expect([fleet.read(".gitlab-ci.yml"), fleet.read(".github/workflows/skerry.yml")]).toEqual([
    "mine: {}\n",
    "name: mine\n",
  ]);
});
