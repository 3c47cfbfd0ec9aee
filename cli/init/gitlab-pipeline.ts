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

const PLAN_FILE = "skerry-plan.md";

const API = {
  me: '(await call("GET", process.env.CI_API_V4_URL + "/user")).username',
  author: "each.author.username",
  replace: '"PUT", list + "/" + old.id',
};

const API_LOGIN = [
  'export TOKEN="${SKERRY_COMMENT_TOKEN:?set this variable to write comments in the merge request}"',
  'export NODE_EXTRA_CA_CERTS="${NODE_EXTRA_CA_CERTS:-$CI_SERVER_TLS_CA_FILE}"',
];

const COMMENT = [
  `[ -f ${PLAN_FILE} ] || ${withoutPlan(PLAN_FILE)}`,
  ...API_LOGIN,
  'export COMMENTS="$CI_API_V4_URL/projects/$CI_MERGE_REQUEST_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"',
  `export PLAN=${PLAN_FILE}`,
  ...postComment(API),
];

const COMMENT_AFTER_MERGE = [
  ...API_LOGIN,
  'export PROJECT="$CI_API_V4_URL/projects/$CI_PROJECT_ID"',
  ...postComment({
    ...API,
    merged: `(await call("GET", process.env.PROJECT + "/repository/commits/" + commit + "/merge_requests"))
    .map((each) => process.env.PROJECT + "/merge_requests/" + each.iid + "/notes")`,
  }),
];

const PUSH_LOGIN = [
  "# The token stays out of .git/config, because a runner may give this clone to a merge request.",
  "export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.pushurl",
  'export GIT_CONFIG_VALUE_0="${CI_PROJECT_URL%%://*}://oauth2:${SKERRY_PUSH_TOKEN:?}@${CI_PROJECT_URL#*://}.git"',
];

function beforeScript(install: string): string {
  return `before_script:
    - ${script(6, [install])}
    - ${script(6, [LOGIN])}
    - ${GIT_LOGIN}
    - git fetch origin +refs/heads/main:refs/remotes/origin/main # the newest commit, also if this job had to wait
    - git checkout -B main origin/main`;
}

/** Every job gets a variable that is not limited to an environment. */
const NOT_BOTH_KEYS = `if [ -n "$SKERRY_RELEASE_KEY" ] && [ -n "$SKERRY_SECOND_KEY" ]; then
  echo "This job has two signing keys. Limit SKERRY_RELEASE_KEY and SKERRY_SECOND_KEY to their environments." >&2
  exit 1
fi`;

function applyScript(keyVariable: string, lines: readonly string[]): string {
  return script(6, [NOT_BOTH_KEYS, ...PUSH_LOGIN, `KEY="$(cat "$${keyVariable}")"`, ...lines]);
}

const text = `# Shows the plan in each merge request, and applies main after a merge. On a schedule, it follows tag
# policies, does what earlier jobs have left undone, and fails if the sites still lack a part of main.
workflow:
  auto_cancel: { on_new_commit: interruptible } # by default, a merge cancels the waiting jobs of the one before it
.skerry:
  image: node:26 # add helm or kustomize if your bundles need them
  variables: { GIT_DEPTH: "0", GIT_STRATEGY: clone }
skerry-check:
  extends: .skerry
  interruptible: true
  cache: { key: skerry-check, paths: [${PACKAGE_CACHE}], when: always }
  ${beforeScript(INSTALL_FROM_CACHE)}
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_TARGET_BRANCH_NAME == "main"
  script:
    # GitLab checks out only the source branch, but the plan is about the result of the merge.
    - git -c user.name=skerry -c user.email=skerry@localhost merge --no-ff --no-edit "$CI_COMMIT_SHA"
    - skerry plan --base origin/main --markdown ${PLAN_FILE}
  after_script:
    - ${script(6, ['[ "$CI_JOB_STATUS" != canceled ] || exit 0', ...COMMENT])}
  artifacts: { when: always, expose_as: plan, paths: [${PLAN_FILE}] }
.skerry-apply:
  extends: .skerry
  stage: deploy
  interruptible: false
  resource_group: skerry-release
  cache: [] # these jobs have a signing key, and a merge request can write even a protected cache
  ${beforeScript(INSTALL)}
skerry-release:
  extends: .skerry-apply
  environment: { name: release, action: access }
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE != "schedule"
  script:
    - ${applyScript("SKERRY_RELEASE_KEY", applyAndComment(COMMENT_AFTER_MERGE))}
skerry-second:
  extends: .skerry-apply
  environment: second # protect it, and require an approval
  resource_group: skerry-second # a job that waits for its approval must not hold up releases
  needs: [skerry-release]
  rules:
    # The push of the first signature starts this pipeline.
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE != "schedule" && $SKERRY_SECOND_SIGNER
      changes: [signatures/**/*]
      exists: [signatures/*/bundle.json]
      when: always
  script:
    - ${applyScript("SKERRY_SECOND_KEY", apply())}
skerry-sites:
  extends: .skerry-apply
  environment: sites # a protected environment can require an approval
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "schedule" && $SKERRY_SIGNS_SITES == "true"
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE != "schedule" && ($SKERRY_SIGNS_SITES == "true" || $SKERRY_SIGNS_SITES == "with-approval")
      changes: [sites/*.yaml, stale-drafts.txt]
  script:
    - ${applyScript("SKERRY_SITE_KEY", apply())}
skerry-catch-up:
  extends: .skerry-apply
  environment: { name: release, action: access }
  needs: [{ job: skerry-sites, optional: true }]
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $CI_PIPELINE_SOURCE == "schedule"
      when: always
  script:
    - ${applyScript("SKERRY_RELEASE_KEY", apply("--catch-up"))}
`;

export const GITLAB: PipelineTemplate = {
  file: ".gitlab/skerry.yml",
  text,
  todo: [
    "Create a pipeline schedule for main, and let merges require a successful pipeline. Set these CI/CD variables:",
    `  SKERRY_PACKAGE: ${PACKAGE}`,
    "  SKERRY_RELEASE_KEY: protected, of the type File, only for the environment `release`; the private key that signs bundles",
    "  SKERRY_PUSH_TOKEN: protected; an access token with write_repository that may push to main",
    `  SKERRY_RELEASE_TOKEN: protected; ${RELEASE_TOKEN}`,
    "  SKERRY_COMMENT_TOKEN: an access token with the role Reporter and the scope api, to post the plan",
    ...READ_ONLY_LOGINS,
    "Do not protect the other variables, because merge requests need them.",
    "To let merges change labels and values of sites, set SKERRY_SIGNS_SITES to true, and set SKERRY_SITE_KEY",
    "like SKERRY_RELEASE_KEY, but only for the environment `sites`.",
    WITH_APPROVAL,
    SECOND_SIGNER,
    "Set SKERRY_SECOND_KEY like SKERRY_RELEASE_KEY, but only for the environment `second`, which requires an approval.",
  ],
};
