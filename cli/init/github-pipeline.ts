import {
  APPLY,
  GIT_LOGIN,
  INSTALL,
  LOGIN,
  PACKAGE,
  type PipelineTemplate,
  postComment,
  READ_ONLY_LOGINS,
  RELEASE_TOKEN,
  script,
  withoutPlan,
} from "./pipeline-steps.ts";

const PLAN_FILE = '"$RUNNER_TEMP/plan.md"';

const SET_UP = `- uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: ${INSTALL}`;

const LOGINS = `DOCKER_AUTH_CONFIG: \${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: \${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: \${{ secrets.SKERRY_TOKEN }}`;

const COMMENT = postComment({ me: '"github-actions[bot]"', author: "each.user?.login", replace: '"PATCH", old.url' });

function applySteps(keySecret: string): string {
  return `- uses: actions/checkout@v6
        with:
          ref: main # the newest commit, also if this job had to wait
          ssh-key: \${{ secrets.SKERRY_PUSH_KEY }} # GITHUB_TOKEN cannot bypass a ruleset
      ${SET_UP}
      - name: Apply
        env:
          ${LOGINS}
          SKERRY_RELEASE_TOKEN: \${{ secrets.SKERRY_RELEASE_TOKEN }}
          KEY: \${{ secrets.${keySecret} }}
        run: ${script(10, [LOGIN, GIT_LOGIN, ...APPLY])}`;
}

const text = `# Shows the plan in each pull request, and applies main: after a merge, and each hour for tag policies.
name: skerry
on:
  pull_request: { branches: [main] }
  push: { branches: [main] }
  schedule: [{ cron: "17 * * * *" }]
  workflow_dispatch:
permissions: { contents: read }
env:
  SKERRY_PACKAGE: \${{ vars.SKERRY_PACKAGE }} # forks get no variables, so write the address here for them
jobs:
  check:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    concurrency: { group: "skerry-\${{ github.ref }}", cancel-in-progress: true }
    permissions: { contents: read, pull-requests: write }
    steps:
      - run: ${script(10, [withoutPlan(PLAN_FILE)])}
      - uses: actions/checkout@v6 # the pull request, merged into main
        with: { fetch-depth: 0 }
      ${SET_UP}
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
        run: ${script(10, COMMENT)}
  release:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    environment: release # limit it to the branch main, so that no pull request can read the keys
    concurrency: skerry-release
    permissions: { contents: write }
    outputs:
      differs: \${{ steps.compare.outputs.differs }}
    steps:
      ${applySteps("SKERRY_RELEASE_KEY")}
      - name: Find out whether anything is left, so that nobody approves the next job in vain
        id: compare
        if: \${{ !cancelled() && vars.SKERRY_SIGNS_SITES == 'true' && github.event_name != 'schedule' }}
        env:
          ${LOGINS}
        run: ${script(10, [LOGIN, 'skerry plan --exit-code || echo differs=true >> "$GITHUB_OUTPUT"'])}
  sites:
    needs: release
    if: \${{ !cancelled() && needs.release.outputs.differs == 'true' }}
    runs-on: ubuntu-latest
    environment: sites # limit it to the branch main; it can also require an approval
    concurrency: skerry-sites # a job that waits for its approval must not hold up releases
    permissions: { contents: write }
    steps:
      ${applySteps("SKERRY_SITE_KEY")}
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
    "Set these secrets of the repository, which pull requests can read:",
    ...READ_ONLY_LOGINS,
    "To let merges change labels and values of sites, set the variable SKERRY_SIGNS_SITES to true, and create",
    "the environment `sites` like `release`, but with SKERRY_SITE_KEY in place of SKERRY_RELEASE_KEY.",
  ],
};
