/**
 * This file runs whole pipelines in `act` and `gitlab-ci-local`, with npm 12 and without
 * containers. Small scripts stand in for GitHub's own actions, which need github.com.
 */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "../../k8s/build.ts";
import { prebuilt } from "../../k8s/prebuilt.ts";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { ISOLATED_ENV } from "../../support/isolate-git.ts";

const TOOLS = ["gitlab-ci-local@4.75.1", "npm@12.2.3"];

export interface Pipeline {
  event: "pull_request" | "push" | "schedule";
  /** In `gitlab-ci-local`, a check has either its cache or a plan to post, but not both. */
  postsPlan: boolean;
  /** This clone is at the commit that starts the pipeline. */
  clone: Clone;
  /** This folder stays between pipelines. */
  scratch: string;
  origin: string;
  api: string;
  variables: Record<string, string>;
  /** Maps the names of secrets to their files. */
  keys: Record<string, string>;
}

async function run(program: string, args: string[], { clone, scratch, origin }: Pipeline) {
  const tools = join(cacheFolder(process.env), TOOLS.join("-"));
  if (!existsSync(join(tools, "package-lock.json")))
    await promisify(execFile)("npm", ["install", "--prefix", tools, "--ignore-scripts", ...TOOLS]);
  const home = mkdtempSync(join(scratch, "runner-"));
  // Only the address with the right token may push to the protected branch.
  const bypass = `[url "ext::env MAY_PUSH_MAIN=1 git %s ${origin}"]\ninsteadOf = https://oauth2:push-token@git.example.com/fleet.git`;
  writeFileSync(join(home, ".gitconfig"), `[protocol "ext"]\nallow = always\n${bypass}\n`);
  const env = {
    ...ISOLATED_ENV,
    PATH: [join(home, "bin"), join(tools, "node_modules/.bin"), dirname(process.execPath), process.env["PATH"]].join(
      ":",
    ),
    HOME: home,
    TMPDIR: home,
    GIT_CONFIG_GLOBAL: join(home, ".gitconfig"),
    DOCKER_HOST: `unix://${home}/no-docker`,
    ACT_DISABLE_VERSION_CHECK: "1",
  };
  writeFileSync(join(home, ".npmrc"), `prefix=${home}\noffline=true\naudit=false\nupdate-notifier=false\n`);
  return await new Promise<{ passed: boolean; log: string }>((resolve) => {
    execFile(program, args, { cwd: clone.folder, env }, (error, out, err) =>
      resolve({ passed: error === null, log: out + err }),
    );
  });
}

async function runInAct(pipeline: Pipeline) {
  const { event, clone, scratch, origin, api, variables, keys } = pipeline;
  const scripts: Record<string, string> = {
    checkout: `git clone -q -b main ${origin} . && git checkout -q \${{ inputs.ref || github.sha }}
git config remote.origin.pushurl https://oauth2:\${{ inputs.token }}@git.example.com/fleet.git`,
    "setup-node": "node --version",
    cache: `mkdir -p ${scratch}/cache && ln -s ${scratch}/cache \${{ inputs.path }}`,
    "create-github-app-token": 'echo token=push-token >> "$GITHUB_OUTPUT"',
  };
  const actions = [...clone.read(".github/workflows/skerry.yml").matchAll(/actions\/([\w-]+)@\w+/g)].map(
    ([action, name = ""]) => {
      const runs = { using: "composite", steps: [{ id: "only", shell: "bash", run: scripts[name] }] };
      const outputs = { token: { value: "${{ steps.only.outputs.token }}" } };
      mkdirSync(join(scratch, name), { recursive: true });
      writeFileSync(
        join(scratch, name, "action.yml"),
        JSON.stringify({ name, inputs: { ref: {}, token: {}, path: {} }, outputs, runs }),
      );
      return `--local-repository=${action}=${join(scratch, name)}`;
    },
  );
  const request = {
    number: 1,
    head: { repo: { full_name: "shops/fleet" } },
    comments_url: `${api}/repos/shops/fleet/issues/1/comments`,
  };
  writeFileSync(join(scratch, "event.json"), JSON.stringify(event === "pull_request" ? { pull_request: request } : {}));
  const secrets = Object.fromEntries(Object.entries(keys).map(([name, file]) => [name, readFileSync(file, "utf8")]));
  const args = [
    event,
    `--eventpath=${scratch}/event.json`,
    "--platform=ubuntu-latest=-self-hosted",
    "--no-skip-checkout",
    "--no-cache-server",
    "--container-daemon-socket=-",
    "--env=GITHUB_REPOSITORY=shops/fleet",
    `--env=GITHUB_API_URL=${api}`,
    "--secret=GITHUB_TOKEN=comment-token",
    ...Object.entries(secrets).map(([name, value]) => `--secret=${name}=${value}`),
    ...Object.entries({ ...variables, SKERRY_APP_ID: "1" }).map(([name, value]) => `--var=${name}=${value}`),
    ...new Set(actions),
  ];
  return await run(join(await prebuilt("act"), "act"), args, pipeline);
}

function runInGitLabCiLocal(pipeline: Pipeline) {
  const { event, postsPlan, scratch, clone, api, variables, keys } = pipeline;
  const isRequest = event === "pull_request";
  const all = {
    ...variables,
    ...keys,
    SKERRY_PUSH_TOKEN: "push-token",
    SKERRY_COMMENT_TOKEN: "comment-token",
    CI_PIPELINE_SOURCE: isRequest ? "merge_request_event" : event,
    CI_COMMIT_BRANCH: isRequest ? "" : "main",
    CI_PROJECT_URL: "https://git.example.com/fleet",
    CI_PROJECT_ID: "7",
    CI_API_V4_URL: `${api}/api/v4`,
    ...(isRequest && {
      CI_MERGE_REQUEST_TARGET_BRANCH_NAME: "main",
      CI_MERGE_REQUEST_PROJECT_ID: "7",
      CI_MERGE_REQUEST_IID: "1",
    }),
  };
  for (const folder of [join(scratch, "cache"), join(clone.folder, ".gitlab-ci-local")])
    mkdirSync(folder, { recursive: true });
  symlinkSync(join(scratch, "cache"), join(clone.folder, ".gitlab-ci-local/cache"));
  // A job with an image would need a container.
  clone.edit(".gitlab/skerry.yml", / {2}image: .*\n/, "");
  const args = Object.entries(all).flatMap(([name, value]) => ["--variable", `${name}=${value}`]);
  // Only an isolated job has a cache. But unlike GitLab, it loses its files before `after_script`.
  if (!postsPlan) clone.edit(".gitlab/skerry.yml", / {2}after_script:\n( {4}.*\n)+/, "");
  return run("gitlab-ci-local", [...(postsPlan ? [] : ["--shell-isolation"]), ...args], pipeline);
}

export const LOCAL_RUNNERS = { github: runInAct, gitlab: runInGitLabCiLocal };
