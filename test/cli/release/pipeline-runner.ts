/**
 * This file runs a job of a pipeline as the documentation of each Git host describes it: in a fresh
 * clone, where Git knows no user, and with only the variables that the job may read.
 */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { runInNewContext } from "node:vm";
import { parse } from "yaml";
import { ISOLATED_ENV } from "../../support/isolate-git.ts";
import type { ReleaseFleet } from "./release-fleet.ts";

const SKERRY = join(import.meta.dirname, "../../../dist/skerry.js");
const PROJECT = "git.example.com/fleet";

export type Variables = Readonly<Record<string, string>>;

export interface Job {
  name: "check" | "release" | "second" | "sites" | "catch-up";
  /** The variables and secrets that are set at the Git host. */
  set: Variables;
  /** These are set on the runner itself. */
  env?: Variables;
  /** A check needs the branch of its pull request, and the address of the host's API. */
  request?: { branch: string; api: string; isFork?: boolean };
  /** A job on `main` comments on a merged pull request through this address. */
  api?: string;
}

/** A job needs only this of a fleet. `read` gives the files of the pipeline. */
export interface JobFleet extends Pick<ReleaseFleet, "origin" | "read"> {
  clone(name: string, ...options: string[]): Pick<ReleaseFleet, "base" | "folder" | "git" | "read">;
}

export interface JobResult {
  passed: boolean;
  log: string;
  /** Reads a file that the job has left, by its path below the clone. */
  read(file: string): string;
}

function bypassUrl({ origin }: JobFleet): string {
  return `ext::env MAY_PUSH_MAIN=1 git %s ${origin}`;
}

/** Merges a branch as the button "Squash and merge" does. */
export function squashMerge(fleet: ReleaseFleet, branch: string): void {
  fleet.git("checkout", "--quiet", "main");
  fleet.git("pull", "--quiet");
  fleet.git("merge", "--quiet", "--squash", branch);
  fleet.commit(`${branch} (#1)`);
  fleet.git("-c", "protocol.ext.allow=always", "push", "--quiet", bypassUrl(fleet), "main");
}

function startJob(fleet: JobFleet, job: Job, isShallow: boolean) {
  const clone = fleet.clone(randomUUID(), ...(isShallow ? ["--depth=1"] : []));
  const config = (...args: string[]) => clone.git("config", "--add", ...args);
  // GitHub's checkout leaves such a header, whose token opens only the fleet repository.
  config("http.extraHeader", `Authorization: Basic ${btoa("job:token")}`);
  config("protocol.ext.allow", "always");
  for (const project of [PROJECT, PROJECT.replace("/", ":443/")])
    config(`url.${bypassUrl(fleet)}.insteadOf`, `https://oauth2:push-token@${project}.git`);
  const result: JobResult = { passed: true, log: "", read: clone.read };
  const base = {
    PATH: `${dirname(process.execPath)}:${process.env["PATH"]}`,
    HOME: clone.base,
    TMPDIR: clone.base,
    ...ISOLATED_ENV,
    ...job.env,
  };
  const shell = (lines: readonly string[], env: Variables): Promise<boolean> =>
    new Promise((resolve) => {
      const script = [`skerry() { node "${SKERRY}" "$@"; }`, 'npm() { echo "npm $*"; }', ...lines].join("\n");
      execFile("bash", ["-ec", script], { cwd: clone.folder, env: { ...base, ...env } }, (error, stdout, stderr) => {
        result.log += stdout + stderr;
        resolve(error === null);
      });
    });
  if (job.request !== undefined) clone.git("fetch", "--quiet", "origin", job.request.branch);
  clone.git("checkout", "--quiet", "--detach", job.request === undefined ? "HEAD" : "FETCH_HEAD");
  return { clone, result, shell };
}

/**
 * A pull request gets neither the secrets of an environment nor protected variables. Each signing
 * key is limited to one environment, unless `env` sets it for all.
 */
function readable({ name, set }: Job, environment: string | undefined, limitsReleaseKey = true): Variables {
  const limits: Record<string, string> = { SKERRY_SECOND_KEY: "second", SKERRY_SITE_KEY: "sites" };
  // With GitLab's pipelines of 0.13.0 and before, people have set this key for all environments.
  if (limitsReleaseKey) limits["SKERRY_RELEASE_KEY"] = "release";
  const isHidden = (variable: string): boolean =>
    (name === "check" && /^SKERRY_(RELEASE|PUSH)_/.test(variable)) || (limits[variable] ?? environment) !== environment;
  return Object.fromEntries(Object.entries(set).filter(([variable]) => !isHidden(variable)));
}

interface GitHubStep {
  uses?: string;
  with?: { "ssh-key"?: string; "fetch-depth"?: number };
  if?: string;
  run?: string;
  env?: Variables;
}

async function runAtGitHub(fleet: JobFleet, job: Job): Promise<JobResult> {
  const workflow = parse(fleet.read(".github/workflows/skerry.yml"));
  const steps: GitHubStep[] = workflow.jobs[job.name].steps;
  const checkout = steps.find(({ uses }) => uses?.startsWith("actions/checkout"))?.with ?? {};
  const { clone, result, shell } = startJob(fleet, job, checkout["fetch-depth"] !== 0);
  const { request } = job;
  const set = request?.isFork ? {} : readable(job, workflow.jobs[job.name].environment);
  const head = { repo: { full_name: request?.isFork ? "ada/fleet" : "shops/fleet" } };
  const github = {
    event_name: request === undefined ? "push" : "pull_request",
    event: { pull_request: { head, comments_url: `${request?.api}/repos/shops/fleet/issues/1/comments` } },
    repository: "shops/fleet",
    token: request?.isFork ? "read-only" : "comment-token",
  };
  const contexts = { github, secrets: set, vars: set, runner: { temp: clone.base }, cancelled: () => false };
  // The expressions of these workflows mean the same in JavaScript.
  const expand = (text: string): string =>
    text.replaceAll(/\$\{\{(.*?)\}\}/g, (_, expression: string) => runInNewContext(expression, contexts) ?? "");
  if (expand(checkout["ssh-key"] ?? "") !== "") clone.git("config", "remote.origin.pushurl", bypassUrl(fleet));
  if (request !== undefined) {
    clone.git("checkout", "--quiet", "--detach", "origin/main");
    clone.git("merge", "--quiet", "--no-ff", "--no-edit", "FETCH_HEAD");
  }
  const files = { GITHUB_STEP_SUMMARY: join(clone.base, "summary"), GITHUB_OUTPUT: join(clone.base, "output") };
  for (const file of Object.values(files)) writeFileSync(file, "");
  for (const step of steps) {
    if (step.run === undefined || !(step.if === undefined ? result.passed : expand(step.if) === "true")) continue;
    const env = Object.entries<string>({ ...workflow.env, ...step.env }).map(([name, text]) => [name, expand(text)]);
    if (!(await shell([step.run], { ...files, RUNNER_TEMP: clone.base, ...Object.fromEntries(env) })))
      result.passed = false;
  }
  return result;
}

interface GitLabJob {
  extends?: string;
  environment?: string | { name: string };
  variables?: Variables;
  before_script?: string[];
  script?: string[];
  after_script?: string[];
}

async function runAtGitLab(fleet: JobFleet, job: Job): Promise<JobResult> {
  const jobs = parse(fleet.read(parse(fleet.read(".gitlab-ci.yml")).include[0].local));
  const extended = (own: GitLabJob): GitLabJob => {
    const parent = own.extends === undefined ? {} : extended(jobs[own.extends]);
    return { ...parent, ...own, variables: { ...parent.variables, ...own.variables } };
  };
  const settings = extended(jobs[`skerry-${job.name}`]);
  const { variables, before_script = [], script = [], after_script = [] } = settings;
  const environment = typeof settings.environment === "object" ? settings.environment.name : settings.environment;
  const { clone, result, shell } = startJob(fleet, job, variables?.["GIT_DEPTH"] !== "0");
  // Keys are variables of the type File.
  const set = Object.entries(readable(job, environment, "skerry-second" in jobs)).map(([name, value]) => {
    if (!name.endsWith("_KEY")) return [name, value];
    writeFileSync(join(clone.base, name), value);
    return [name, join(clone.base, name)];
  });
  const env = {
    CI_SERVER_HOST: "git.example.com",
    CI_SERVER_PORT: "443",
    CI_PROJECT_PATH: "fleet",
    CI_PROJECT_URL: `https://${PROJECT}`,
    CI_COMMIT_SHA: clone.git("rev-parse", "HEAD").trim(),
    CI_API_V4_URL: `${job.request?.api ?? job.api}/api/v4`,
    CI_PROJECT_ID: "7",
    CI_MERGE_REQUEST_PROJECT_ID: "7",
    CI_MERGE_REQUEST_IID: "1",
    ...variables,
    ...Object.fromEntries(set),
  };
  result.passed = await shell([...before_script, ...script], env);
  // This runs in a new shell, and does not change the result.
  await shell(after_script, { ...env, CI_JOB_STATUS: result.passed ? "success" : "failed" });
  return result;
}

export const RUNNERS = { github: runAtGitHub, gitlab: runAtGitLab };
