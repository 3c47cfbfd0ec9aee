# These are the modules of agent/, each with its task and its public files. A module may import
# only the public files of the modules above it.

# REST client of the API server, and the meaning of its errors.
kube:
  - admission-refusal.ts
  - circuit-breaker.ts
  - connect.ts
  - each-object.ts
  - kube.ts

# The least RBAC rights that an agent needs under a root.
rights:
  - cleanup-rights.ts
  - delegations-for.ts
  - follow-root.ts
  - missing-rights.ts
  - rbac-rules.ts

# Decrypt SOPS files in memory.
secrets:
  - decrypt.ts

# The agent's SQLite database: everything that a site needs after a restart without a network.
store:
  - delete-old-versions.ts
  - open-store.ts
  - snapshot.ts
  - sqlite.ts
  - store.ts

# Watch live objects, and determine their health.
observe:
  - ca-bundles.ts
  - crash-reason.ts
  - describe-cause.ts
  - fingerprint.ts
  - helm-error.ts
  - helm-job.ts
  - job-health.ts
  - kind-watch.ts
  - live-state.ts
  - node-facts.ts
  - node-load.ts
  - nodes.ts
  - observe-object.ts
  - observe-pod.ts
  - pod-failure.ts
  - pod-health.ts
  - pod-namespaces.ts
  - read-cause.ts
  - read-volume-error.ts

# Run a bundle's checks of its application: HTTP requests and Prometheus queries.
checks:
  - check-runner.ts

# Count the crashes of each version, and keep the log of the last one.
crashes:
  - crash-counter.ts
  - crash-file.ts
  - crash-finder.ts
  - crash-history.ts
  - crash-owners.ts

# The network settings of the site: each connection gets its proxy and its trusted certificates
# here, and signed settings are tried.
network:
  - history-file.ts
  - lost-server.ts
  - network-variables.ts
  - open-connector.ts
  - settings-history.ts
  - settings-trial.ts
  - site-connector.ts

# Download the images of a version before it starts, serve those from a mirror to the nodes, keep
# them there, and delete old ones.
images:
  - holder-pod.ts
  - image-keeper.ts
  - image-loop.ts
  - image-state.ts
  - image-store.ts
  - needed-images.ts
  - registry-probe.ts
  - site-mirror.ts

# Pull documents and bundles, verify them, and store them.
sources:
  - accept-version.ts
  - fetch-roots.ts
  - freeze-detection.ts
  - needed-content.ts
  - open-hub-mirror.ts
  - open-sources.ts
  - pull.ts
  - puller.ts
  - rendered-bundles.ts
  - request-roots.ts
  - source-health.ts
  - stored-manifest.ts
  - trust.ts

# Decide which bundle owns an object, compare desired and live objects, and list the steps to apply.
plan:
  - apply-plan.ts
  - apply-step.ts
  - blocking-pods.ts
  - closed-nodes.ts
  - committed-objects.ts
  - job-reruns.ts
  - jobs.ts
  - object-history.ts
  - own-guards.ts
  - owner-of-moving-object.ts
  - ownership.ts
  - plan.ts
  - prune.ts
  - pruned-objects.ts
  - scaled-workloads.ts
  - site-values.ts
  - stages.ts
  - unserved-objects.ts

# People at the site ask the agent to start nothing new: by a file, a command or a Lease; and the
# owner's approvals.
hold:
  - approvals.ts
  - hold-files.ts
  - hold-tracker.ts
  - maintenance-hold.ts

# Keys of the site, and the backup of keys and version marks in the cluster.
identity:
  - backup-secret.ts
  - backup-sync.ts
  - irreversible-update.ts
  - kube-backup.ts
  - site-backup.ts
  - site-keys.ts

# Execute a plan with server-side apply.
apply:
  - absent-objects.ts
  - apply-object.ts
  - claim-guard.ts
  - config-marks.ts
  - conflicting-fields.ts
  - differences.ts
  - dropped-fields.ts
  - execute-plan.ts
  - failure-policy.ts
  - fixed-claim-fields.ts
  - heal-limits.ts
  - old-api-versions.ts
  - omit-foreign-fields.ts
  - one-way-fields.ts
  - release-claims.ts
  - retry-policy.ts
  - stale-defaults.ts
  - stored-versions.ts
  - take-ownership.ts
  - unpinned-images.ts
  - write-exemptions.ts

# Decide which revision a bundle should run, and when it may start.
target:
  - active-adoption.ts
  - blocked.ts
  - bundle-state.ts
  - decide-preparation.ts
  - decide.ts
  - desired-state.ts
  - job-records.ts
  - owner-rules.ts
  - running-bundle.ts
  - start-checks.ts
  - trial-state.ts
  - trusted-time.ts

# Read the logs that the hub asks for, where a bundle allows that.
logs:
  - log-source.ts
  - read-logs.ts
  - select-logs.ts

# Try a prepared version on the API server, and describe what it would change.
dry-run:
  - diff.ts
  - dry-run-bundle.ts
  - images.ts
  - inputs-hash.ts
  - summary.ts
  - takeover.ts

# MQTT session with the hub: reports and events up, assignments down.
hub-link:
  - backoff.ts
  - describe-jobs.ts
  - events.ts
  - hub-session.ts
  - hub-silence.ts
  - link.ts
  - open-connection.ts
  - report.ts
  - site-objects.ts
  - transport.ts
  - waiting-on.ts
  - workload-pods.ts

# Status page, metrics and the socket for the agent's own commands.
status:
  - build-status.ts
  - client.ts
  - counters.ts
  - describe-changes.ts
  - metrics.ts
  - server.ts
  - status.ts
  - text.ts

# The history and the limits of operations, which are the repairs and actions that a person asks the
# site for.
operations:
  - operable-bundle.ts
  - operable-bundles.ts
  - operation-files.ts
  - operation-history.ts
  - operation-tracker.ts

# Restart workloads and suspend bundles.
repair:
  - repair-site.ts
  - restart-workload.ts

# Run the Job of a bundle's action once, and keep its result.
actions:
  - action-runner.ts

# Find what an update has lost.
losses:
  - loss-tracker.ts
  - update.ts

# The loop that runs all this for each bundle.
reconcile:
  - bundle-view.ts
  - evaluate.ts
  - hub-contact.ts
  - loop.ts
  - takeover-check.ts
  - waiting-updates.ts

# Let a person try a change at a test site with `skerry try`, and undo it afterwards.
try:
  - bundle-trials.ts

# Take versions and the site record from a USB drive or folder, or roll back, without the hub.
adopt:
  - adoption-outlook.ts
  - request-files.ts
  - request-watcher.ts
  - send-to-pod.ts
  - unpack-mirror.ts

# Ask a hub to make this machine a site.
join:
  - join-access.ts
  - joining.ts
  - machine.ts
  - other-site.ts
  - read-config.ts
  - serve-joining.ts

# Start the parts of an agent and connect them; memory, disk space and time of this machine.
process:
  - agent.ts
  - memory-tuning.ts
  - site.ts
  - trial-host.ts

# With several nodes: which node acts, the state in the cluster, and copies of content.
failover:
  - copy-pods.ts
  - failover-lease.ts
  - lease-rules.ts
  - open-copy.ts
  - open-failover.ts
  - state-secret.ts

# Which of two agents acts, and trial and probation of a newer one.
upgrade:
  - acting-lease.ts
  - run-as-leader.ts

# What a cluster needs for the agent, and how to install, repair and remove it.
install:
  - agent-image.ts
  - agent-objects.ts
  - apply-install.ts
  - earlier-site.ts
  - erase-copies.ts
  - follow-rights.ts
  - hub-address.ts
  - install-source.ts
  - k3s-manifest.ts
  - network-objects.ts
  - node-files.ts
  - plan-install.ts
  - read-present.ts
  - remove-installer.ts
  - set-up-failover.ts
  - set-up-node.ts
  - signed-settings.ts
  - site-bundles.ts
  - uninstall.ts
  - wait-until-up.ts

# Commands of `skerry-agent` other than `run`.
cli:
  - commands.ts
  - set-up-outside.ts
