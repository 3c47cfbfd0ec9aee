# These are the modules of hub/, each with its task and its public files. A module may import
# only the public files of the modules above it.

# The ports of the hub, its certificate, and whether the root accepts that certificate.
tls:
  - choose-certificate.ts
  - listen.ts
  - pin-check.ts
  - pin-watch.ts
  - private-host.ts
  - remote-address.ts
  - server-certificate.ts

# The embedded MQTT broker, with and without TLS.
broker:
  - bus.ts
  - embedded-broker.ts
  - external-broker.ts
  - mqtts-server.ts
  - publish-to-both.ts
  - return-to-cluster.ts
  - site-access.ts

# The state of a site, computed from its messages.
fleet:
  - apply-message.ts
  - blocked.ts
  - bundle-health.ts
  - chances.ts
  - clones.ts
  - commits.ts
  - compared-crashes.ts
  - daily-limit.ts
  - downtime.ts
  - earlier-crashes.ts
  - earlier-records.ts
  - gaps.ts
  - healthy-time.ts
  - import-report.ts
  - lost-decisions.ts
  - pause-entry.ts
  - reachability.ts
  - reconnects.ts
  - requests.ts
  - share-parts.ts
  - site.ts
  - trouble-record.ts
  - trouble-times.ts
  - used-passwords.ts
  - values-since.ts
  - wrong-clock.ts

# Join files, the machines that wait, and why a machine may not join with one.
joins:
  - join-batch.ts
  - join-list.ts
  - join-port.ts
  - join-refusal.ts

# Group sites by what a run would change there.
preview:
  - diff-requests.ts
  - preview.ts
  - site-groups.ts

# Start a run, evaluate its sites, open its waves.
rollout:
  - desired/membership.ts
  - desired/revert-destination.ts
  - desired/steps.ts
  - desired/versions-for-drive.ts
  - facts/blockers.ts
  - facts/bundle-facts.ts
  - facts/evidence.ts
  - facts/history.ts
  - facts/lineage.ts
  - facts/passed-record.ts
  - facts/rollout-record.ts
  - facts/run-course.ts
  - facts/stopped-versions.ts
  - facts/unusual-break.ts
  - gates/gate-list.ts
  - model/archived-run.ts
  - model/outlook.ts
  - model/own-values.ts
  - model/progress-map.ts
  - model/purpose.ts
  - model/reason.ts
  - model/run-id.ts
  - model/run.ts
  - model/seen-rollout.ts
  - model/site-progress.ts
  - model/stored-run.ts
  - requests/apply-file.ts
  - requests/apply-verb.ts
  - requests/approvals.ts
  - requests/deleted-files.ts
  - requests/orphaned-objects.ts
  - requests/planned-sites.ts
  - requests/preview-bundle-revert.ts
  - requests/record-revert.ts
  - requests/revert-bundle.ts
  - requests/revert-target.ts
  - requests/reverted-values.ts
  - requests/seen-state.ts
  - requests/site-requests.ts
  - requests/start-run.ts
  - requests/succession.ts
  - requests/takeover.ts
  - requests/upgrade-waits.ts
  - requests/verb-rules.ts
  - retention/expired-runs.ts
  - retention/runs-to-archive.ts
  - set-items.ts
  - status/notices.ts
  - status/phase.ts
  - status/reason-row.ts
  - status/reasons.ts
  - status/revert-facts.ts
  - status/run-status.ts
  - status/sentences.ts
  - status/site-waits.ts
  - status/standing.ts
  - status/wait-reasons.ts
  - step.ts

# Compare the crashes of a version with each site's past, blame the version, and pause its runs.
crashes:
  - accept-crashes.ts
  - counting-sites.ts
  - crash-counts.ts
  - crash-entry.ts
  - follow-crashes.ts
  - rules.ts

# The audit log, which records what people changed.
audit:
  - document-entries.ts

# Who people are, what they can ask for, and what they may see and change.
people:
  - commands.ts
  - config.ts
  - identity-provider.ts
  - limit-member.ts
  - limit-pause.ts
  - limit-run.ts
  - login-codes.ts
  - session.ts
  - sessions.ts
  - sign-in-flow.ts
  - token-owner.ts

# The hub's database in SQLite or PostgreSQL, and the lease that lets only one hub write.
# `migrations/` brings the data of earlier releases into today's form, once.
store:
  - alert-state.ts
  - folder-roster.ts
  - leader-lease.ts
  - move-store.ts
  - newest-backup.ts
  - notice.ts
  - postgres-backups.ts
  - postgres-connection.ts
  - postgres-copy.ts
  - postgres-roster.ts
  - postgres-witness.ts
  - postgres.ts
  - roster.ts
  - sqlite.ts
  - store.ts

# Send requests to external servers, and retry until they succeed.
sending:
  - json-client.ts
  - retrying-sender.ts
  - server-refusal.ts

# Read and verify roots, site records, bundles and rollout files from the fleet repository.
repository:
  - poll-result.ts
  - record-proof.ts
  - repository-poller.ts
  - repository-reader.ts
  - repository-state.ts
  - seen-history.ts
  - verify-stored-documents.ts

# Keep the hub's own mirror up to date, find what it lacks, and delete what has expired.
mirror:
  - find-damage.ts
  - may-site-read.ts
  - mirror-guard.ts
  - mirror-watch.ts
  - repository-mirror.ts
  - small-file.ts

# The heartbeat between the hubs of one store, and the mirror of a standby.
standby:
  - credentials.ts
  - hub-group.ts
  - peers.ts
  - standby-facts.ts
  - standby-mirror.ts

# Turn decisions into signed assignments for each site, and publish them.
assignments:
  - assignment-sets.ts
  - outbox.ts

# Compute the answers of the API from the hub's state, and limit them to what a person may see.
views:
  - bundles/authored-commits.ts
  - bundles/bundle-details.ts
  - bundles/commit-at-site.ts
  - bundles/delivery.ts
  - bundles/find-commits.ts
  - bundles/known-versions.ts
  - bundles/version-accounts.ts
  - bundles/version-changes.ts
  - bundles/version-log.ts
  - dependencies/dependency-states.ts
  - dependencies/trust-states.ts
  - failures/crash-views.ts
  - findings/detector.ts
  - findings/faults.ts
  - findings/hub-findings.ts
  - findings/incidents.ts
  - findings/known-trouble.ts
  - findings/late-runs.ts
  - findings/select-marks.ts
  - findings/site-findings.ts
  - findings/state-detectors.ts
  - findings/trouble-ages.ts
  - findings/usual-silence.ts
  - fleet/events-in-period.ts
  - fleet/fleet-change.ts
  - fleet/fleet-export.ts
  - fleet/fleet-pause.ts
  - fleet/fleet-view.ts
  - fleet/planned-freezes.ts
  - fleet/status-view.ts
  - fleet/timeline.ts
  - limited/limited-hub.ts
  - pages/event-page.ts
  - pages/fleet-moment.ts
  - pages/page-view.ts
  - pages/run-page.ts
  - pages/search-words.ts
  - pages/site-search.ts
  - pages/site-table.ts
  - pages/site-verbs.ts
  - runs/other-rollouts.ts
  - runs/rollout-details.ts
  - runs/promotion-view.ts
  - runs/run-summary.ts
  - runs/standing-view.ts
  - sites/agent-list.ts
  - sites/connection.ts
  - sites/site-details.ts
  - sites/site-list.ts
  - sites/site-objects.ts
  - sites/site-past.ts
  - sites/site-views.ts
  - snapshot.ts

# Commands of `skerry-hub` for tokens and backups.
admin:
  - backup-command.ts
  - backup-file.ts
  - doctor-checks.ts
  - doctor-command.ts
  - label-leader-command.ts
  - local-hub.ts
  - migrate-command.ts
  - restore-command.ts
  - server-store.ts
  - token-command.ts

# Report results to the Git server, next to the commits.
commit-status:
  - commit-status.ts
  - git-host.ts

# Verify messages from sites, sign messages to them.
messages:
  - ack-sender.ts
  - ask-site.ts
  - hello-proof.ts
  - inbox.ts
  - open-message.ts
  - sign-frame.ts
  - site-proofs.ts
  - site-questions.ts
  - trust-frame.ts
  - trust-relay.ts

# The only writer: it processes messages, files and commands one after the other.
engine:
  - engine-state.ts
  - engine.ts
  - freezes.ts
  - site-joins.ts

# The last step of a migration, which needs the verified site records of a starting hub.
first-start:
  - finish-upgrade.ts

# Send the entries of the status that need a person as alerts.
alerts:
  - alerts.ts
  - config.ts
  - next-alerts.ts
  - problems.ts
  - receivers.ts
  - test-command.ts

# What Prometheus reads.
metrics:
  - counters.ts
  - hub-metrics.ts

# The HTTP server: sign-in, routes, and the stream of changes.
http:
  - auth/site-login.ts
  - monitoring-server.ts
  - options.ts
  - server.ts

# Start the parts of a hub and connect them.
process:
  - daily-backups.ts
  - limit-memory.ts
  - monitoring-option.ts
  - open-repository.ts
  - open-store.ts
  - run-with-failover.ts

# The hub's web page, with a folder for each of its pages. It gets what it shows from `views/pages`,
# through the private routes `/api/ui/`. `style/tokens.css` has its sizes and colours.
ui: []
