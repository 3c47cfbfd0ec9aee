# Checks merge requests, and releases what is new: after a merge, and when a tag policy finds an image.
.skerry:
  image: node:24 # add helm or kustomize if your bundles need them
  before_script:
    - npm install --global "${SKERRY_PACKAGE:?set this variable to the address of the package}"
    - if [ -n "$DOCKER_AUTH_CONFIG" ]; then export DOCKER_CONFIG="$(mktemp -d)"; printf %s "$DOCKER_AUTH_CONFIG" > "$DOCKER_CONFIG/config.json"; fi
    - if [ -n "$GIT_CREDENTIALS" ]; then logins="$(mktemp)"; printf %s "$GIT_CREDENTIALS" > "$logins"; git config credential.helper "!f() { test \$1 != get || git credential-store --file $logins get; }; f"; fi
skerry-check:
  extends: .skerry
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    - skerry release --all --dry-run
    - if [ -n "$SKERRY_TOKEN" ]; then for file in $(git ls-files 'rollouts/*.yaml'); do skerry rollout plan "$file"; done; fi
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
