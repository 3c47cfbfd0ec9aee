# These are the modules of cli/, each with its task and its public files. A module may import
# only the public files of the modules above it.

bundle-version.ts: []

chart-commands.ts: []

error-details.ts: []

relative-path.ts: []

system-authorities.ts: []

# The examples and guides in `--help`, and the words of kubectl that `skerry` understands.
help:
  - examples.ts
  - guides.ts
  - kubectl-words.ts

run-process.ts: []

# Tables, colours and progress in a terminal.
output:
  - added-columns.ts
  - confirm.ts
  - event-row.ts
  - fact-columns.ts
  - log-text.ts
  - progress.ts
  - table.ts
  - tone.ts

context.ts: []

private-folder.ts: []

# Run the user's `git`; read and write commits of the fleet repository.
git:
  - bundle-history.ts
  - commit-files.ts
  - document-history.ts
  - git-session.ts
  - hooks.ts
  - merge-file.ts
  - push.ts
  - repository.ts
  - reserved-versions.ts
  - run-git.ts
  - write-commit.ts

# Keys of people; write and sign roots, site records and heads.
sign:
  - check-drafts.ts
  - editor-schemas.ts
  - group-keys.ts
  - keep-edits.ts
  - local-keys.ts
  - lost-documents.ts
  - new-rights.ts
  - newer-in-history.ts
  - root-chain.ts
  - sign-file.ts
  - sign-sites.ts
  - signed-files.ts
  - signers.ts
  - stale-drafts.ts
  - verify-once.ts
  - write-head.ts
  - write-rollout-authorization.ts
  - write-root.ts
  - write-site-records.ts

# Sign in at a hub, and keep the token. `hub-client.ts` asks the hub with it.
login:
  - code-listener.ts
  - credentials.ts
  - find-hub.ts
  - open-browser.ts

hub-client.ts: []

# Turn the folder of a bundle into a version, and check it.
build:
  - agent-bundle.ts
  - build-bundle.ts
  - bundle-source.ts
  - checks/files-outside-git.ts
  - checks/missing-rights.ts
  - checks/needed-rights.ts
  - checks/other-tools.ts
  - checks/plain-secrets.ts
  - checks/work-tree.ts
  - content/chart-files.ts
  - content/chart-source.ts
  - content/default-namespace.ts
  - content/embedded-text.ts
  - content/git-source.ts
  - content/helm-capabilities.ts
  - content/helm-hooks.ts
  - content/helm-ignore.ts
  - content/helm-run.ts
  - content/helm-templates.ts
  - content/helm-variables.ts
  - content/hotfix-base.ts
  - content/hotfix-files.ts
  - content/input-limits.ts
  - content/kustomize-inputs.ts
  - content/kustomize.ts
  - content/locked-chart.ts
  - content/locked-git.ts
  - content/manifests.ts
  - content/read-content.ts
  - content/run-tool.ts
  - content/source-paths.ts
  - content/tool-output.ts
  - content/unread-files.ts
  - error-list.ts
  - harms.ts
  - history-position.ts
  - images/cosign-rules.ts
  - images/image-name.ts
  - images/limited-tool.ts
  - images/lock-file.ts
  - images/registry-client.ts
  - moves.ts
  - new-bundle.ts
  - other-defaults.ts
  - same-version.ts
  - schema/validator.ts
  - source-content.ts
  - staged-bundle.ts
  - version-sources.ts
  - yaml-text.ts

# Read values from encrypted files, with the user's `sops`.
sops:
  - decrypt.ts
  - read-variables.ts
  - secret-sources.ts

# Run kyverno and conftest on the objects that sites would get.
policies:
  - enforce-policies.ts
  - policy-settings.ts

# Fetch a commit of an application's repository, and select the files that a build needs.
repositories:
  - commit-tree.ts
  - lock-commit.ts
  - remote-repositories.ts
  - select-chart.ts
  - selection.ts

# Check the signatures of images, and copy images into a mirror.
images:
  - download-size.ts
  - hub-images.ts
  - image-mirror.ts
  - image-platforms.ts
  - prune-images.ts
  - publish-images.ts
  - verify-signatures.ts
  - version-images.ts

# Show and compare versions, sites and roots.
inspect:
  - declared-versions.ts
  - diff-bundles.ts
  - dry-run-results.ts
  - ends-soon.ts
  - exclusive-sites.ts
  - field-changes.ts
  - open-rollout.ts
  - outlast-hub.ts
  - planned-changes.ts
  - read-events.ts
  - read-status.ts
  - render-for-site.ts
  - root-effects.ts
  - root-view.ts
  - site-names.ts
  - site-query.ts
  - site-table.ts
  - upgrade-steps.ts
  - versions.ts
  - wait-for-main.ts
  - wait-for-records.ts

# Write signed versions and documents to Git or a mirror.
publish:
  - bundle-branch.ts
  - publish-to-git.ts
  - publish-to-mirror.ts
  - trust-branches.ts
  - write-drive.ts

# Join files, and which waiting machine becomes which site.
join:
  - accept-plan.ts
  - candidates.ts
  - check-list.ts
  - former-keys.ts
  - join-files.ts
  - list-columns.ts
  - root-for-joins.ts
  - site-drafts.ts
  - site-list.ts
  - spreadsheet.ts
  - value-cells.ts

# A person's clone of the fleet repository: its rollout files, its root, their keys, and the commit
# that a command makes.
checkout:
  - checkout.ts
  - draft.ts
  - edit-yaml.ts
  - extend-root.ts
  - half-signed.ts
  - interrupted-apply.ts
  - lost-main.ts
  - main-size.ts
  - own-keys.ts
  - pinned-root.ts
  - print-commit.ts
  - push-edits.ts
  - rollout-files.ts
  - second-key.ts
  - signing-context.ts

# Ask the hub which agents the sites have, and say what a change needs of them.
agents:
  - ask-hub.ts
  - rights-steps.ts
  - site-agents.ts

# Find and lock the images, charts and commits that a bundle names.
lock:
  - build-work-tree.ts
  - first-bundle-yaml.ts
  - pull-chart.ts
  - update-charts.ts
  - update-images.ts
  - update-lock.ts
  - update-repositories.ts

# Change, sign and publish site records.
records:
  - change-records.ts
  - label-effects.ts
  - named-sites.ts
  - next-run.ts
  - relabel.ts
  - set-values.ts

# The one list of checks that a version passes. They are pure, and `apply` reads their facts.
checks:
  - acceptances.ts
  - agents.ts
  - changed-values.ts
  - check-facts.ts
  - check-folder.ts
  - check-version.ts
  - differences.ts
  - dropped-jobs.ts
  - findings.ts
  - images.ts
  - losses.ts
  - lost-fix.ts
  - moves/check-moves.ts
  - moves/diff-notes.ts
  - moves/find-moves.ts
  - removal.ts
  - repeated-failure.ts
  - selected-sites.ts
  - site-content.ts
  - site-values.ts
  - version-to-check.ts

# Check the keys of a person, and the settings of their Git.
doctor:
  - check-git.ts
  - check-keys.ts

# Create a fleet repository, and the files of its hub.
init:
  - check-start.ts
  - fleet-setup.ts
  - new-hub.ts
  - pipeline-steps.ts
  - pipeline.ts
  - ssh-settings.ts
  - write-fleet.ts

# Seal values for sites.
secrets:
  - change-values.ts
  - different-values.ts
  - earlier-values.ts
  - entry-content.ts
  - exposure.ts
  - joining-sites.ts
  - read-input.ts
  - read-values-file.ts
  - reader-key.ts
  - scopes.ts
  - seal-records.ts
  - sealer.ts
  - set-entry.ts
  - values-file.ts

# The planner of `skerry plan`, `apply` and `release`, which is pure. Its folders plan the documents,
# choose the versions, and describe what changes at the sites.
plan:
  - choose-moves.ts
  - deliver-records.ts
  - describe/site-moves.ts
  - documents/plan-documents.ts
  - documents/record-values.ts
  - documents/site-drafts.ts
  - fleet-state.ts
  - needed-keys.ts
  - plan-fleet.ts
  - plan-text.ts
  - plan.ts
  - stale-signatures.ts
  - unlocked-sources.ts
  - versions-to-read.ts
  - versions/choose-versions.ts
  - versions/earlier-digests.ts
  - versions/file-moves.ts
  - versions/lend-rollouts.ts
  - versions/rollout-text.ts
  - versions/tracked-rollout.ts
  - versions/version-numbers.ts

# Build a folder with the root that it needs. Show, sign, commit and push its planned release.
release:
  - build-release.ts
  - checks/refused-values.ts
  - print-release.ts
  - revert-sources.ts
  - run-release.ts
  - sign-corrections.ts
  - signatures/next-signer.ts
  - signatures/signed-before.ts
  - take-out.ts

# Read the fleet for the planner, and execute its steps.
apply:
  - execute.ts
  - plan-phases.ts
  - reading.ts
  - release-folder.ts

# Render a repository of Flux or Argo CD (`old`, `flux`, `argo`), and turn each application into a
# bundle with the same objects (`convert`). `fleet` decides which clusters there are, and how they
# differ.
import:
  - argo/cluster-list.ts
  - old/variables.ts
  - run-import.ts

# Run the work tree at a test site, through the person's kubeconfig.
try:
  - run-trial.ts

# Complete words in a shell.
completion:
  - complete-words.ts
  - live-names.ts
  - shell-scripts.ts

# The options and the output of each command, with a folder for each noun. `command-list.ts` loads
# only the command that runs.
commands:
  - agent.ts
  - apply.ts
  - audit.ts
  - bundle/bundle.ts
  - completion.ts
  - doctor.ts
  - drive.ts
  - fleet/events.ts
  - fleet/pause.ts
  - fleet/status.ts
  - head.ts
  - import.ts
  - init.ts
  - join.ts
  - login.ts
  - network.ts
  - plan.ts
  - publish.ts
  - release.ts
  - revert.ts
  - rollout/history.ts
  - rollout/plan.ts
  - rollout/sign.ts
  - rollout/status.ts
  - rollout/verb.ts
  - root/root.ts
  - secret/secret.ts
  - site/label.ts
  - site/set.ts
  - site/logs.ts
  - site/ls.ts
  - site/mark-known.ts
  - site/restart.ts
  - site/run.ts
  - site/show.ts
  - site/sign.ts
  - site/suspend.ts
  - site/verbs.ts
  - try.ts
  - who-can.ts

command-list.ts: []

program.ts: []
