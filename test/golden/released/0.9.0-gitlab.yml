# Shows the plan in each merge request, and applies main: after a merge, and on a schedule for tag policies.
.skerry:
  image: node:24 # add helm or kustomize if your bundles need them
  variables: { GIT_DEPTH: "0", GIT_STRATEGY: clone }
  before_script:
    - npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
    - if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
    - if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
    - git fetch origin +refs/heads/main:refs/remotes/origin/main # the newest commit, also if this job had to wait
    - git checkout -B main origin/main
skerry-check:
  extends: .skerry
  interruptible: true
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_TARGET_BRANCH_NAME == "main"
  script:
    # GitLab checks out only the source branch, but the plan is about the result of the merge.
    - git -c user.name=skerry -c user.email=skerry@localhost merge --no-ff --no-edit "$CI_COMMIT_SHA"
    - skerry plan --base origin/main --markdown skerry-plan.md
  after_script:
    - |
      [ "$CI_JOB_STATUS" != canceled ] || exit 0
      [ -f skerry-plan.md ] || printf '%s\n' '<!-- skerry plan -->' 'There is no plan for this commit. The log of the job says why.' > skerry-plan.md
      export TOKEN="${SKERRY_COMMENT_TOKEN:?set this variable to show the plan in the merge request}"
      export COMMENTS="$CI_API_V4_URL/projects/$CI_MERGE_REQUEST_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
      export PLAN=skerry-plan.md NODE_EXTRA_CA_CERTS="${NODE_EXTRA_CA_CERTS:-$CI_SERVER_TLS_CA_FILE}"
      NODE_USE_ENV_PROXY=1 node --input-type=module <<'END'
      import { readFileSync } from "node:fs";
      const { COMMENTS, PLAN, TOKEN } = process.env;
      async function call(method, url, body) {
        const headers = { authorization: "Bearer " + TOKEN, "content-type": "application/json" };
        const answer = await fetch(url, { method, headers, body: body && JSON.stringify({ body }) });
        if (answer.ok) return answer.json();
        console.error("The plan was not posted. " + url + " answers", answer.status, await answer.text());
        process.exit(1);
      }
      const me = (await call("GET", process.env.CI_API_V4_URL + "/user")).username;
      let old;
      for (let page = 1; !old; page += 1) {
        const comments = await call("GET", COMMENTS + "?per_page=100&page=" + page);
        old = comments.find((each) => each.author.username === me && each.body.startsWith("<!-- skerry plan -->"));
        if (comments.length < 100) break;
      }
      const plan = readFileSync(PLAN, "utf8");
      await (old ? call("PUT", COMMENTS + "/" + old.id, plan) : call("POST", COMMENTS, plan));
      END
  artifacts: { when: always, expose_as: plan, paths: [skerry-plan.md] }
.skerry-apply:
  extends: .skerry
  stage: deploy
  resource_group: skerry-release
  script:
    - |
      # The token stays out of .git/config, because a runner may give this clone to a merge request.
      export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=remote.origin.pushurl
      export GIT_CONFIG_VALUE_0="${CI_PROJECT_URL%%://*}://oauth2:${SKERRY_PUSH_TOKEN:?}@${CI_PROJECT_URL#*://}.git"
      KEY="$(cat "$(printenv "$KEY_VARIABLE")")"
      key="$(mktemp)"
      trap 'rm -f "$key"' EXIT
      printf '%s\n' "${KEY:?the signing key of this job is not set}" > "$key"
      SKERRY_TOKEN="${SKERRY_RELEASE_TOKEN:-$SKERRY_TOKEN}" skerry apply --key "$key"
skerry-release:
  extends: .skerry-apply
  variables: { KEY_VARIABLE: SKERRY_RELEASE_KEY }
  rules:
    - if: $CI_COMMIT_BRANCH == "main"
skerry-sites:
  extends: .skerry-apply
  variables: { KEY_VARIABLE: SKERRY_SITE_KEY }
  environment: sites # a protected environment can require an approval
  rules:
    - if: $CI_COMMIT_BRANCH == "main" && $SKERRY_SIGNS_SITES == "true" && $CI_PIPELINE_SOURCE != "schedule"
      changes: [sites/*.yaml]
