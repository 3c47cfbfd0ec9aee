/**
 * This file writes a pipeline for the fleet repository that checks pull requests and releases
 * `main`.
 */
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { VERSION } from "../../shared/version.ts";
import type { CliContext } from "../context.ts";
import { readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";

export const PIPELINES = ["github", "gitlab"] as const;
export type PipelineKind = (typeof PIPELINES)[number];

/**
 * A person must name the package, because anybody may publish a name on npm and this job has the
 * signing key.
 */
const INSTALL = `npm install --global "\${SKERRY_PACKAGE:?set this variable to the address of the package}"`;
/** The login is written to a file, because Helm and cosign do not read the variable. */
const LOGIN = `if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi`;
/** The helper only answers, because Git would otherwise store the token of a push in its file. */
const GIT_LOGIN = [
  'if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"',
  'printf %s "$GIT_CREDENTIALS" > "$logins"',
  'git config credential.helper "!f() { test \\$1 != get || git credential-store --file $logins get; }; f"',
  "fi",
].join("; ");
const PLAN = `if [ -n "$SKERRY_TOKEN" ]; then for file in $(git ls-files 'rollouts/*.yaml'); do skerry rollout plan "$file"; done; fi`;

const GITHUB = `# Checks pull requests, and releases what is new: after a merge, and when a tag policy finds an image.
name: skerry
on:
  pull_request:
  push: { branches: [main] }
  schedule: [{ cron: "17 * * * *" }]
  workflow_dispatch:
permissions: { contents: read }
env:
  SKERRY_PACKAGE: \${{ vars.SKERRY_PACKAGE }}
jobs:
  check:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: ${INSTALL}
      - name: Check, and plan the waves
        env:
          DOCKER_AUTH_CONFIG: \${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: \${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: \${{ secrets.SKERRY_TOKEN }}
        run: |
          ${LOGIN}
          ${GIT_LOGIN}
          skerry release --all --dry-run
          ${PLAN}
  release:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    environment: release # limit it to the branch main, so that no pull request can read the key
    concurrency: skerry-release
    permissions: { contents: write }
    steps:
      - uses: actions/checkout@v6
        with: { ref: main } # the newest commit, also if this run had to wait
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: ${INSTALL}
      - name: Release
        env:
          KEY: \${{ secrets.SKERRY_RELEASE_KEY }}
          DOCKER_AUTH_CONFIG: \${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: \${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: \${{ secrets.SKERRY_RELEASE_TOKEN }}
        run: |
          ${LOGIN}
          ${GIT_LOGIN}
          (umask 077; printf '%s\\n' "$KEY" > "$RUNNER_TEMP/key")
          skerry release --all --key "$RUNNER_TEMP/key"
`;

const GITLAB = `# Checks merge requests, and releases what is new: after a merge, and when a tag policy finds an image.
.skerry:
  image: node:24 # add helm or kustomize if your bundles need them
  before_script:
    - ${INSTALL}
    - ${LOGIN}
    - ${GIT_LOGIN}
skerry-check:
  extends: .skerry
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    - skerry release --all --dry-run
    - ${PLAN}
skerry-release:
  extends: .skerry
  stage: deploy
  resource_group: skerry-release
  rules:
    - if: $CI_COMMIT_BRANCH == "main"
  script:
    - git remote set-url origin "https://oauth2:$SKERRY_PUSH_TOKEN@$CI_SERVER_HOST:$CI_SERVER_PORT/$CI_PROJECT_PATH.git"
    - git fetch origin main # the newest commit, also if this job had to wait
    - git checkout -B main FETCH_HEAD
    - SKERRY_TOKEN="$SKERRY_RELEASE_TOKEN" skerry release --all --key "$SKERRY_RELEASE_KEY"
`;

const PACKAGE = `the address of skerry-${VERSION}.tgz, or git+https://HOST/PATH.git#COMMIT`;
const RELEASE_TOKEN = "for `imageMirror`; a token of the hub with the role operator";
const POLICY_TOOLS = "If the repository has policies, install kyverno or conftest in both jobs.";
const OPTIONAL = [
  '  DOCKER_AUTH_CONFIG: for private registries; a login that only reads: {"auths":{"HOST":{"auth":"..."}}}',
  "  GIT_CREDENTIALS: for content from private repositories; a login that only reads: https://USER:TOKEN@HOST",
  "  SKERRY_TOKEN: optional; a token of the hub with the role viewer, to plan the waves",
];

const TEMPLATES: Readonly<Record<PipelineKind, { file: string; text: string; todo: readonly string[] }>> = {
  github: {
    file: ".github/workflows/skerry.yml",
    text: GITHUB,
    todo: [
      `Set the variable SKERRY_PACKAGE to ${PACKAGE}.`,
      "Create the environment `release`, limited to the branch main. Set these secrets:",
      "  SKERRY_RELEASE_KEY: in this environment; the private key that signs bundles",
      `  SKERRY_RELEASE_TOKEN: in this environment; ${RELEASE_TOKEN}`,
      ...OPTIONAL,
    ],
  },
  gitlab: {
    file: ".gitlab/skerry.yml",
    text: GITLAB,
    todo: [
      "Create a pipeline schedule for main. Set these CI/CD variables:",
      `  SKERRY_PACKAGE: ${PACKAGE}`,
      "  SKERRY_RELEASE_KEY: protected, of the type File; the private key that signs bundles",
      "  SKERRY_PUSH_TOKEN: protected; an access token with write_repository that may push to main",
      `  SKERRY_RELEASE_TOKEN: protected; ${RELEASE_TOKEN}`,
      ...OPTIONAL,
    ],
  },
};

/**
 * Never replaces a file. A person commits the pipeline, because it fails until its secrets are set.
 */
export async function writePipeline(
  context: CliContext,
  repository: string,
  kind: PipelineKind,
  dryRun: boolean,
): Promise<void> {
  const { file, text, todo } = TEMPLATES[kind];
  const write = async (path: string, content: string) => {
    if (!dryRun) await writeJournaled(join(repository, path), content, context.journal);
    context.print(`${dryRun ? "would write" : "wrote"} ${path}`);
  };
  const present = await readTextOrEmpty(join(repository, file));
  if (present !== "" && present !== text) {
    throw new AppError("usage", "the file exists, with other content", {
      where: file,
      fix: "delete it to get a new one",
    });
  }
  await write(file, text);
  if (kind === "gitlab") {
    const include = `include: [{ local: ${file} }]`;
    const main = await readTextOrEmpty(join(repository, ".gitlab-ci.yml"));
    if (main === "") await write(".gitlab-ci.yml", `${include}\n`);
    else if (!main.includes(file)) context.print(`Add to .gitlab-ci.yml: ${include}`);
  }
  context.print(todo, POLICY_TOOLS, "Then commit and push. From then on, each person who can change main can deploy.");
}
