# Checks pull requests, and releases what is new: after a merge, and when a tag policy finds an image.
name: skerry
on:
  pull_request:
  push: { branches: [main] }
  schedule: [{ cron: "17 * * * *" }]
  workflow_dispatch:
permissions: { contents: read }
env:
  SKERRY_PACKAGE: ${{ vars.SKERRY_PACKAGE }}
jobs:
  check:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 24 }
      - run: npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
      - name: Check, and plan the waves
        env:
          DOCKER_AUTH_CONFIG: ${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: ${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: ${{ secrets.SKERRY_TOKEN }}
        run: |
          if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
          if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
          skerry release --all --dry-run
          if [ -n "$SKERRY_TOKEN" ]; then for file in $(git ls-files 'rollouts/*.yaml'); do skerry rollout plan "$file"; done; fi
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
      - run: npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
      - name: Release
        env:
          KEY: ${{ secrets.SKERRY_RELEASE_KEY }}
          DOCKER_AUTH_CONFIG: ${{ secrets.DOCKER_AUTH_CONFIG }}
          GIT_CREDENTIALS: ${{ secrets.GIT_CREDENTIALS }}
          SKERRY_TOKEN: ${{ secrets.SKERRY_RELEASE_TOKEN }}
        run: |
          if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
          if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
          (umask 077; printf '%s\n' "$KEY" > "$RUNNER_TEMP/key")
          skerry release --all --key "$RUNNER_TEMP/key"
