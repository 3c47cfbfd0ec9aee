import {
  apply,
  applyAndComment,
  GIT_LOGIN,
  INSTALL,
  INSTALL_FROM_CACHE,
  LOGIN,
  PACKAGE,
  PACKAGE_CACHE,
  type PipelineTemplate,
  postComment,
  READ_ONLY_LOGINS,
  RELEASE_TOKEN,
  SECOND_SIGNER,
  script,
  WITH_APPROVAL,
  withoutPlan,
} from "./pipeline-steps.ts";

const PLAN_FILE = '"$RUNNER_TEMP/plan.md"';

/** The owner of an action can move its tags, and these jobs have the keys. */
const CHECKOUT = "actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1";
const SETUP_NODE = "actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0";
const CACHE = "actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0";
const APP_TOKEN = "actions/create-github-app-token@acaece7d8da19e4b5d04e168913c70a76932682e # v3.5.0";

const NODE = `- uses: ${SETUP_NODE}
        with: { node-version: 26, package-manager-cache: false }`;

const LOGINS = `DOCKER_AUTH_CONFIG: \${{ secrets.DOCKER_AUTH_CONFIG }}
          DOCKER_AUTH_COMMAND: \${{ secrets.DOCKER_AUTH_COMMAND }}
          GIT_CREDENTIALS: \${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: \${{ secrets.SKERRY_TOKEN }}`;

const API = { me: '"github-actions[bot]"', author: "each.user?.login", replace: '"PATCH", old.url' };
const MERGED = '(await call("GET", process.env.COMMITS + commit + "/pulls")).map((each) => each.comments_url)';
const COMMENT_ENV = `
          COMMITS: \${{ github.api_url }}/repos/\${{ github.repository }}/commits/
          TOKEN: \${{ github.token }}`;
const SECOND_ENV = `
          SKERRY_SECOND_SIGNER: \${{ vars.SKERRY_SECOND_SIGNER }}`;

function applySteps(keySecret: string, lines: readonly string[], env = ""): string {
  return `- uses: ${APP_TOKEN}
        id: app
        if: \${{ vars.SKERRY_APP_ID != '' }}
        with:
          client-id: \${{ vars.SKERRY_APP_ID }}
          private-key: \${{ secrets.SKERRY_APP_KEY }}
      - uses: ${CHECKOUT}
        with:
          ref: main # the newest commit, also if this job had to wait
          ssh-key: \${{ secrets.SKERRY_PUSH_KEY }} # GITHUB_TOKEN cannot bypass a ruleset
          token: \${{ steps.app.outputs.token || github.token }}
      ${NODE}
      - name: Install Skerry # without a cache, because this job has a signing key
        run: ${script(10, [INSTALL])}
      - name: Apply
        env:
          ${LOGINS}
          SKERRY_RELEASE_TOKEN: \${{ secrets.SKERRY_RELEASE_TOKEN }}
          KEY: \${{ secrets.${keySecret} }}${env}
        run: ${script(10, [LOGIN, GIT_LOGIN, ...lines])}`;
}

const text = `# Shows the plan in each pull request, and applies main after a merge. Each hour, it follows tag
# policies, does what earlier jobs have left undone, and fails if the sites still lack a part of main.
name: skerry
on:
  pull_request: { branches: [main] }
  merge_group:
  push: { branches: [main] }
  schedule: [{ cron: "17 * * * *" }]
  workflow_dispatch:
permissions: { contents: read }
env:
  SKERRY_PACKAGE: \${{ vars.SKERRY_PACKAGE }} # forks get no variables, so write the address here for them
jobs:
  check:
    if: github.event_name == 'pull_request' || github.event_name == 'merge_group'
    runs-on: ubuntu-latest
    concurrency: { group: "skerry-\${{ github.ref }}", cancel-in-progress: true }
    permissions: { contents: read, pull-requests: write }
    steps:
      - run: ${script(10, [withoutPlan(PLAN_FILE)])}
      - uses: ${CHECKOUT}
        with: { fetch-depth: 0 } # the pull request, merged into main
      ${NODE}
      - uses: ${CACHE}
        if: \${{ startsWith(env.SKERRY_PACKAGE, 'git+') }}
        with: { path: ${PACKAGE_CACHE}, key: "skerry-\${{ env.SKERRY_PACKAGE }}" }
      - name: Install Skerry
        run: ${script(10, [INSTALL_FROM_CACHE])}
      - name: Plan
        env:
          ${LOGINS}
        run: ${script(10, [LOGIN, GIT_LOGIN, `skerry plan --base origin/main --markdown ${PLAN_FILE}`])}
      - name: Show the plan in the summary of the job
        if: \${{ !cancelled() }}
        run: cat ${PLAN_FILE} >> "$GITHUB_STEP_SUMMARY"
      - name: Show the plan in the pull request # the token of a fork can only read
        if: \${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }}
        env:
          COMMENTS: \${{ github.event.pull_request.comments_url }}
          PLAN: \${{ runner.temp }}/plan.md
          TOKEN: \${{ github.token }}
        run: ${script(10, postComment(API))}
  release:
    if: github.event_name == 'push' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    environment: release # limit it to the branch main, so that no pull request can read the keys
    concurrency: skerry-release
    permissions: { contents: write, pull-requests: write }
    outputs:
      differs: \${{ steps.compare.outputs.differs }}
      wait: \${{ steps.signatures.outputs.wait }}
    steps:
      ${applySteps("SKERRY_RELEASE_KEY", applyAndComment(postComment({ ...API, merged: MERGED })), SECOND_ENV + COMMENT_ENV)}
      - name: Find out whether a version waits for its second signature
        id: signatures
        if: \${{ !cancelled() }}
        run: if ls signatures/*/bundle.json 2>/dev/null; then echo wait=true >> "$GITHUB_OUTPUT"; fi
      - name: Find out whether anything is left, so that nobody approves the next job in vain
        id: compare
        if: \${{ !cancelled() && (vars.SKERRY_SIGNS_SITES == 'true' || vars.SKERRY_SIGNS_SITES == 'with-approval') }}
        env:
          ${LOGINS}
        run: ${script(10, [LOGIN, 'skerry plan --exit-code || echo differs=true >> "$GITHUB_OUTPUT"'])}
  second:
    needs: release
    if: \${{ !cancelled() && needs.release.outputs.wait == 'true' && vars.SKERRY_SECOND_SIGNER != '' }}
    runs-on: ubuntu-latest
    environment: second # limit it to the branch main, and require an approval
    concurrency: { group: skerry-second, cancel-in-progress: true } # people approve only the newest state of main
    permissions: { contents: write }
    steps:
      ${applySteps("SKERRY_SECOND_KEY", apply())}
  sites:
    needs: release
    if: \${{ !cancelled() && (needs.release.outputs.differs == 'true' || (github.event_name == 'schedule' && vars.SKERRY_SIGNS_SITES == 'true')) }}
    runs-on: ubuntu-latest
    environment: sites # limit it to the branch main; it can also require an approval
    concurrency: skerry-sites # a job that waits for its approval must not hold up releases
    permissions: { contents: write }
    steps:
      ${applySteps("SKERRY_SITE_KEY", apply())}
  catch-up:
    needs: sites
    if: \${{ !cancelled() && github.event_name == 'schedule' }}
    runs-on: ubuntu-latest
    environment: release
    concurrency: skerry-release
    permissions: { contents: write }
    steps:
      ${applySteps("SKERRY_RELEASE_KEY", apply("--catch-up"))}
`;

export const GITHUB: PipelineTemplate = {
  file: ".github/workflows/skerry.yml",
  text,
  todo: [
    `Set the variable SKERRY_PACKAGE to ${PACKAGE}.`,
    "Add a deploy key with write access. In the ruleset of main, let deploy keys bypass it, and require `check`.",
    "Create the environment `release`, limited to the branch main, with these secrets:",
    "  SKERRY_RELEASE_KEY: the private key that signs bundles",
    "  SKERRY_PUSH_KEY: the private part of the deploy key",
    `  SKERRY_RELEASE_TOKEN: ${RELEASE_TOKEN}`,
    "If your organisation allows no deploy keys, install a GitHub App that may write contents, and let it bypass the",
    "ruleset. Set its client ID as the variable SKERRY_APP_ID, and its key as SKERRY_APP_KEY in place of SKERRY_PUSH_KEY.",
    "Set these secrets of the repository, which pull requests can read:",
    ...READ_ONLY_LOGINS,
    "To let merges change labels and values of sites, set the variable SKERRY_SIGNS_SITES to true, and create",
    "the environment `sites` like `release`, but with SKERRY_SITE_KEY in place of SKERRY_RELEASE_KEY.",
    WITH_APPROVAL,
    SECOND_SIGNER,
    "Create the environment `second` like `release`, but with SKERRY_SECOND_KEY in place of SKERRY_RELEASE_KEY,",
    "and let it require an approval.",
  ],
};
