# Shows the plan in each pull request, and applies main: after a merge, and each hour for tag policies.
name: skerry
on:
  pull_request: { branches: [main] }
  push: { branches: [main] }
  schedule: [{ cron: "17 * * * *" }]
  workflow_dispatch:
permissions: { contents: read }
env:
  SKERRY_PACKAGE: ${{ vars.SKERRY_PACKAGE }} # forks get no variables, so write the address here for them
jobs:
  check:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    concurrency: { group: "skerry-${{ github.ref }}", cancel-in-progress: true }
    permissions: { contents: read, pull-requests: write }
    steps:
      - run: |
          printf '%s\n' '<!-- skerry plan -->' 'There is no plan for this commit. The log of the job says why.' > "$RUNNER_TEMP/plan.md"
      - uses: actions/checkout@v6 # the pull request, merged into main
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
      - name: Plan
        env:
          DOCKER_AUTH_CONFIG: ${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: ${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: ${{ secrets.SKERRY_TOKEN }}
        run: |
          if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
          if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
          skerry plan --base origin/main --markdown "$RUNNER_TEMP/plan.md"
      - name: Show the plan in the summary of the job
        if: ${{ !cancelled() }}
        run: cat "$RUNNER_TEMP/plan.md" >> "$GITHUB_STEP_SUMMARY"
      - name: Show the plan in the pull request # the token of a fork can only read
        if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }}
        env:
          COMMENTS: ${{ github.event.pull_request.comments_url }}
          PLAN: ${{ runner.temp }}/plan.md
          TOKEN: ${{ github.token }}
        run: |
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
          const me = "github-actions[bot]";
          let old;
          for (let page = 1; !old; page += 1) {
            const comments = await call("GET", COMMENTS + "?per_page=100&page=" + page);
            old = comments.find((each) => each.user?.login === me && each.body.startsWith("<!-- skerry plan -->"));
            if (comments.length < 100) break;
          }
          const plan = readFileSync(PLAN, "utf8");
          await (old ? call("PATCH", old.url, plan) : call("POST", COMMENTS, plan));
          END
  release:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    environment: release # limit it to the branch main, so that no pull request can read the keys
    concurrency: skerry-release
    permissions: { contents: write }
    outputs:
      differs: ${{ steps.compare.outputs.differs }}
    steps:
      - uses: actions/checkout@v6
        with:
          ref: main # the newest commit, also if this job had to wait
          ssh-key: ${{ secrets.SKERRY_PUSH_KEY }} # GITHUB_TOKEN cannot bypass a ruleset
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
      - name: Apply
        env:
          DOCKER_AUTH_CONFIG: ${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: ${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: ${{ secrets.SKERRY_TOKEN }}
          SKERRY_RELEASE_TOKEN: ${{ secrets.SKERRY_RELEASE_TOKEN }}
          KEY: ${{ secrets.SKERRY_RELEASE_KEY }}
        run: |
          if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
          if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
          key="$(mktemp)"
          trap 'rm -f "$key"' EXIT
          printf '%s\n' "${KEY:?the signing key of this job is not set}" > "$key"
          SKERRY_TOKEN="${SKERRY_RELEASE_TOKEN:-$SKERRY_TOKEN}" skerry apply --key "$key"
      - name: Find out whether anything is left, so that nobody approves the next job in vain
        id: compare
        if: ${{ !cancelled() && vars.SKERRY_SIGNS_SITES == 'true' && github.event_name != 'schedule' }}
        env:
          DOCKER_AUTH_CONFIG: ${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: ${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: ${{ secrets.SKERRY_TOKEN }}
        run: |
          if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
          skerry plan --exit-code || echo differs=true >> "$GITHUB_OUTPUT"
  sites:
    needs: release
    if: ${{ !cancelled() && needs.release.outputs.differs == 'true' }}
    runs-on: ubuntu-latest
    environment: sites # limit it to the branch main; it can also require an approval
    concurrency: skerry-sites # a job that waits for its approval must not hold up releases
    permissions: { contents: write }
    steps:
      - uses: actions/checkout@v6
        with:
          ref: main # the newest commit, also if this job had to wait
          ssh-key: ${{ secrets.SKERRY_PUSH_KEY }} # GITHUB_TOKEN cannot bypass a ruleset
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
      - name: Apply
        env:
          DOCKER_AUTH_CONFIG: ${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: ${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: ${{ secrets.SKERRY_TOKEN }}
          SKERRY_RELEASE_TOKEN: ${{ secrets.SKERRY_RELEASE_TOKEN }}
          KEY: ${{ secrets.SKERRY_SITE_KEY }}
        run: |
          if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
          if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
          key="$(mktemp)"
          trap 'rm -f "$key"' EXIT
          printf '%s\n' "${KEY:?the signing key of this job is not set}" > "$key"
          SKERRY_TOKEN="${SKERRY_RELEASE_TOKEN:-$SKERRY_TOKEN}" skerry apply --key "$key"
