# These are the modules of shared/, each with its task and its public files. A module may import
# only the public files of the modules above it. The files directly in shared/ have what every
# module needs: errors, the interfaces to clock and log, and the table of commands for a run.

# Read regular files only, decode text, decompress, watch a folder.
files:
  - config-path.ts
  - decode-text.ts
  - file-size.ts
  - follow-files.ts
  - free-disk-space.ts
  - gzip-head.ts
  - list-folder.ts
  - read-text-file.ts
  - regular-file.ts
  - sync-folder.ts
  - unfinished-path.ts
  - watch-folder.ts
  - write-durably.ts
  - zstd.ts

# Schemas of all signed documents and of rollout files.
documents:
  - action.ts
  - bundle-manifest.ts
  - canonical-json.ts
  - fleet-head.ts
  - format-selector.ts
  - health-check.ts
  - join-file.ts
  - label-selector.ts
  - network-settings.ts
  - parse-duration.ts
  - parse-selector.ts
  - rollout-authorization.ts
  - rollout.ts
  - root.ts
  - schema-types.ts
  - short-digests.ts
  - site-details.ts
  - site-record.ts
  - site-secrets.ts
  - unique.ts
  - validate.ts
  - variable.ts

# Start, log, clock and identity of a process.
process:
  - built-at.ts
  - check-machine.ts
  - clock-sync.ts
  - collect-garbage.ts
  - daemon.ts
  - exit-with-error.ts
  - free-buffers.ts
  - hidden-prompt.ts
  - journaled.ts
  - mask-password.ts
  - process-identity.ts
  - require-node.ts
  - serial-queue.ts
  - serial-runner.ts
  - sleep.ts
  - stdout-log.ts
  - system-clock.ts
  - with-timeout.ts

# The option `-o` of all three programs, and its formats.
output:
  - formats.ts
  - option.ts
  - yaml-lines.ts

# Open SQLite.
database:
  - copy-database.ts
  - file-lock.ts
  - migrations.ts
  - open-database.ts
  - rows.ts
  - sqlite.ts
  - statements.ts

# Read YAML, with the line of each error.
yaml:
  - config-file.ts
  - read-yaml.ts
  - yaml-alias.ts
  - yaml-documents.ts
  - yaml-reader.ts
  - yaml-scalar.ts

# References to objects, field managers, CEL.
kubernetes:
  - accepted-takeover.ts
  - admission.ts
  - agent-deployment.ts
  - agent-failover.ts
  - api-types.ts
  - built-in-groups.ts
  - called-services.ts
  - cel.ts
  - cluster-scoped-kinds.ts
  - hanging-namespace.ts
  - health-checked-kinds.ts
  - health.ts
  - foreign-data.ts
  - helm-releases.ts
  - json-differences.ts
  - keep-marks.ts
  - kube-object.ts
  - managed-fields.ts
  - manual-edits.ts
  - moves-to.ts
  - object-selector.ts
  - pod-room.ts
  - quantity.ts
  - replicas.ts
  - runs-pods.ts
  - service-port.ts
  - service-reservations.ts
  - site-keys.ts
  - sops-secret.ts
  - trial-leases.ts

# Schemas of all messages between agent and hub.
messages:
  - action-refusal.ts
  - action-run.ts
  - assignment.ts
  - blocked.ts
  - compression-dictionary.ts
  - crashes.ts
  - diff.ts
  - drive.ts
  - event.ts
  - facts.ts
  - join.ts
  - kept-objects.ts
  - losses.ts
  - mirror-file.ts
  - owner.ts
  - packet-numbers.ts
  - packet-size-limit.ts
  - polled-stream.ts
  - protocol.ts
  - relayed-documents.ts
  - repair-refusal.ts
  - report.ts
  - scaled-workloads.ts
  - site-logs.ts
  - site-network.ts
  - site-objects.ts
  - site-operation.ts
  - suspension.ts

# Tell from the status of an object whether it is healthy, and why a Pod does not run.
health:
  - conditions.ts
  - health-workloads.ts
  - health.ts
  - pod-problem.ts
  - pod-status.ts

# HTTP to one server that is not trusted, through a proxy where one is set.
http:
  - check-server.ts
  - cluster-dns.ts
  - connect.ts
  - credential-files.ts
  - explain-failure.ts
  - first-to-connect.ts
  - for-first-request.ts
  - http-client.ts
  - network-options.ts
  - pinned-certificate.ts
  - proxy.ts
  - retry-after.ts
  - source-address.ts
  - user-agent.ts
  - verified-connection.ts

# The schema of `agent.yaml`, with which `skerry` also checks the settings of join files.
config:
  - agent-config.ts

# SSH signatures, age, signed messages.
crypto:
  - age-file.ts
  - age-key.ts
  - armor.ts
  - connect-password.ts
  - dsse.ts
  - join-secret.ts
  - join-words.ts
  - sealed-value.ts
  - sha256.ts
  - signed-message.ts
  - site-login.ts
  - ssh-private-key.ts
  - ssh-public-key-file.ts
  - ssh-public-key.ts
  - ssh-signature.ts
  - ssh-wire.ts
  - sshsig.ts

# Check that owners signed a document or bundle, and that it may do what it does.
verify:
  - assignment.ts
  - bundle-file.ts
  - bundle.ts
  - diff.ts
  - drive-assignment.ts
  - fleet-head.ts
  - requirements.ts
  - rollout-authorization.ts
  - root-chain.ts
  - root.ts
  - site-record.ts
  - threshold.ts
  - upgrade-path.ts

# Read a Git repository or a mirror.
source:
  - bundle-delta.ts
  - cause-trailer.ts
  - directory.ts
  - git-local.ts
  - git-object.ts
  - git-ssh.ts
  - git.ts
  - http-mirror.ts
  - mirror-files.ts
  - mirror-layout.ts
  - mirror-source.ts
  - packed-document.ts
  - source.ts
  - ssh-access.ts
  - with-credentials.ts

# The parts of a container image in a mirror, and deltas between layers.
images:
  - file-digest.ts
  - image-layout.ts
  - image-sizes.ts
  - layer-delta.ts
  - oci.ts
  - rate-limit-text.ts
  - seekable-layer.ts

# Create the objects of a bundle for one site, and check them against the delegation.
render:
  - action-jobs.ts
  - config-readers.ts
  - data-protection.ts
  - delegation-check.ts
  - encodings.ts
  - encrypted-secret.ts
  - flux-reinstalls.ts
  - forbidden-metadata.ts
  - health-rules.ts
  - ignored-fields.ts
  - images.ts
  - installer-kinds.ts
  - job-reruns.ts
  - json-patch.ts
  - losses.ts
  - merge-keys.ts
  - overlays.ts
  - pod-template.ts
  - recreate.ts
  - render-for-build.ts
  - render.ts
  - sample-values.ts
  - secret-variables.ts
  - strategic-merge.ts
  - substitute.ts
  - selector-overlap.ts
  - values-hash.ts
  - variable-values.ts

# The modules from here on serve the hub and `skerry`. The agent cannot import them.

# Entries of the audit log, and the check of their chain.
audit:
  - chain.ts
  - entry.ts

# Roles, and what they are limited to.
grants:
  - grant.ts

# Schemas of the HTTP API. The types of its answers come from them.
api:
  - actions.ts
  - agents.ts
  - bundle-revert.ts
  - bundle.ts
  - change-origin.ts
  - change.ts
  - commits.ts
  - crashes.ts
  - dependencies.ts
  - drives.ts
  - facts.ts
  - file-preview.ts
  - finding.ts
  - fleet-export.ts
  - fleet.ts
  - forecast.ts
  - images.ts
  - joins.ts
  - known.ts
  - login.ts
  - logs.ts
  - network.ts
  - page-patch.ts
  - pages.ts
  - people.ts
  - position.ts
  - promotion.ts
  - releases.ts
  - repair.ts
  - rollout.ts
  - run-status.ts
  - site-past.ts
  - site.ts
  - standing.ts
  - status.ts
  - timeline.ts
  - verb.ts

# The sentences for these answers, on the page and in `skerry`.
texts:
  - audit-text.ts
  - behind-groups.ts
  - behind-reasons.ts
  - change-text.ts
  - code-text.ts
  - commit-text.ts
  - crash-text.ts
  - dependency-text.ts
  - facts-text.ts
  - fate-text.ts
  - forecast-text.ts
  - freeze-text.ts
  - gate-text.ts
  - lane-text.ts
  - source-revert.ts
  - kept-objects.ts
  - labels.ts
  - lost-history-text.ts
  - network-text.ts
  - past-text.ts
  - revert-advice.ts
  - revert-text.ts
  - run-headline.ts
  - search-terms.ts
  - site-health.ts
  - site-reason.ts
  - site-words.ts
  - time-text.ts
  - timeline-text.ts
  - upgrade-text.ts
  - verb-effect.ts
  - verdict.ts
  - waiting-machines.ts

# The table of causes: the severity, state, words, steps and alert of each finding. `status` turns
# them into what `fleet status` and the first page show.
findings:
  - behind-causes.ts
  - cards.ts
  - cause.ts
  - causes.ts
  - compare-sites.ts
  - fleet-findings.ts
  - late-reason.ts
  - remark-causes.ts
  - site-causes.ts
  - site-filter.ts
  - site-state.ts
  - state-groups.ts
  - status/arrange.ts
  - status/entries.ts
  - status/entry.ts
  - status/fleet-status.ts
  - status/headline.ts
  - status/links.ts
  - status/silence.ts
  - status/stage-text.ts
  - status/unusual-bundles.ts

# Read rollout files, and find the signatures of documents.
repository:
  - document-files.ts
  - open-rollout-file.ts
  - order-of-rollouts.ts

# Plan which sites each wave of a rollout has.
waves:
  - approvals.ts
  - auto-waves.ts
  - create-plan.ts
  - eligibility.ts
  - exported-sites.ts
  - finished-jobs.ts
  - forecast.ts
  - hub-values.ts
  - percent.ts
  - plan-forecast.ts
  - plan.ts
  - remote-sites.ts
  - start-times.ts
  - stratify.ts
  - strict-waves.ts
  - time-zone.ts
  - undo-recreate.ts

# Write certificates.
tls:
  - certificate.ts

# Write the folder of a mirror.
mirror:
  - compare-versions.ts
  - deltas.ts
  - document-files.ts
  - image-files.ts
  - image-parts.ts
  - make-layer-delta.ts
  - mirror-documents.ts
  - mirror-folder.ts
  - mirror-version.ts

# Decide whether a merged version starts now, or waits until the run of an earlier one has finished.
# Find the changes of a stopped version that a later version still has.
promotion:
  - decide.ts
  - stopped-changes.ts
  - waiting-file.ts
  - waiting-text.ts
