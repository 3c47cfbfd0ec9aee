import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { TILL_YAML } from "../fleet-fixture.ts";
import { ADA, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const SKERRY = join(import.meta.dirname, "../../../dist/skerry.js");

/** Runs the lines of a job as a runner does: in a shallow clone, where Git knows no user. */
function runJob(fleet: ReleaseFleet, name: string, lines: readonly string[]): string {
  const clone = fleet.clone(name, "--depth=1");
  clone.git("checkout", "--quiet", "--detach");
  const key = join(clone.base, "ada");
  const env = {
    PATH: process.env["PATH"],
    HOME: clone.base,
    GIT_CONFIG_NOSYSTEM: "1",
    RUNNER_TEMP: clone.base,
    KEY: readFileSync(key, "utf8").trim(),
    SKERRY_RELEASE_KEY: key,
    SKERRY_PUSH_TOKEN: "token",
    CI_SERVER_HOST: "git.example.com",
    CI_SERVER_PORT: "443",
    CI_PROJECT_PATH: "fleet",
    GIT_CONFIG_COUNT: "1",
    GIT_CONFIG_KEY_0: `url.file://${fleet.origin}.insteadOf`,
    GIT_CONFIG_VALUE_0: "https://oauth2:token@git.example.com:443/fleet.git",
  };
  const script = [`skerry() { "${process.execPath}" "${SKERRY}" "$@"; }`, "npm() { :; }", ...lines].join("\n");
  return execFileSync("sh", ["-ec", script], { cwd: clone.folder, env, stdio: "pipe" }).toString();
}

const LINES = {
  github: (fleet: ReleaseFleet, job: string): string[] => {
    const { jobs } = parse(fleet.read(".github/workflows/skerry.yml")) as {
      jobs: Record<string, { steps: { run?: string }[] }>;
    };
    return jobs[job]?.steps.flatMap(({ run }) => run ?? []) ?? [];
  },
  gitlab: (fleet: ReleaseFleet, job: string): string[] => {
    const { include } = parse(fleet.read(".gitlab-ci.yml")) as { include: [{ local: string }] };
    return (parse(fleet.read(include[0].local)) as Record<string, { script: string[] }>)[`skerry-${job}`]?.script ?? [];
  },
};

test.each(["github", "gitlab"] as const)("the pipeline for %s checks a change, and releases it", async (kind) => {
  const fleet = await releaseFleet();
  await fleet.ok("release", "pos", ...ADA);
  expect((await fleet.ok("init", "--pipeline", kind)).join()).toContain("SKERRY_RELEASE_KEY");
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("replicas: 2", "replicas: 3"));
  fleet.commit("more tills");
  fleet.git("push", "--quiet");
  const refs = fleet.refs();
  expect(runJob(fleet, "check", LINES[kind](fleet, "check"))).toContain("/spec/replicas: 2 -> 3");
  expect(fleet.refs()).toBe(refs);
  runJob(fleet, "release", LINES[kind](fleet, "release"));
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
