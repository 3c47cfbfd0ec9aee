import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { sourceFiles } from "./effects.ts";

/**
 * Calls that change files, objects of a cluster, messages or branches. The database has its own
 * journal.
 */
const EFFECT: RegExp =
  /\b(?:writeFile(?:Sync)?|appendFile(?:Sync)?|rename(?:Sync)?|rm(?:Sync)?|unlink(?:Sync)?|copyFile(?:Sync)?|symlink(?:Sync)?|createWriteStream|writeWhole|writeHoldRequest|releaseHold|writeAnswer)\(|openSync\([^)]*"w"|\b(?:kube|vault)\.(?:apply|remove|setManagedFields|write)\(|\.publish\(|method: "(?:POST|PUT|PATCH|DELETE)"|"push", "--/;

/**
 * Files with effects but without journal calls: the file that has the calls, or the reason for
 * none.
 */
const WITHOUT_JOURNAL: Readonly<Record<string, string>> = {
  "agent/cli/adopt.ts": "a copy of a stick, which the next command makes again",
  "agent/features/adopt/unpack-mirror.ts": "a copy of a stick, which the next command makes again",
  "agent/features/adopt/request-files.ts": "request-watcher.ts around the answer; the request is a command",
  "agent/kube/circuit-breaker.ts": "port kube: passes on what execute-plan.ts and apply-object.ts journal",
  "agent/kube/rest.ts": "port kube: execute-plan.ts, apply-object.ts, backup-sync.ts",
  "agent/cli/install.ts": "a command that is run again: install-source.ts and apply-install.ts change nothing twice",
  "agent/install/apply-install.ts": "a command that is run again, and applies only what differs",
  "agent/install/remove-installer.ts": "a Job that is run again until its last request has succeeded",
  "agent/features/images/image-keeper.ts":
    "stores nothing; test/agent/images/image-keeper.test.ts ends it between its writes",
  "agent/features/images/brought-images.ts": "the file and its copy are written whole, and merged at the next start",
  "agent/features/images/disk-cleaner.ts": "stores nothing; the next process deletes a Pod that this one has left",
  "agent/features/images/cleanup/main.ts": "the result of a Pod; without it, the agent starts another Pod",
  "agent/features/images/download-image.ts": "partial files, which the next download verifies and completes",
  "agent/features/images/image-store.ts": "an image counts when all its files are there; else it is downloaded again",
  "agent/install/set-up-node.ts": "a command that is run again; each file is written whole",
  "agent/join/ask-hub.ts": "a request that is repeated until the hub accepts the machine",
  "agent/join/joining.ts": "refuses a drive, which changes nothing; without the answer, it does so again",
  "agent/join/machine-keys.ts": "deletes keys that nobody has accepted; site-keys.ts makes new ones",
  "agent/join/serve-joining.ts": "passes a hold to hold-files.ts",
  "agent/cli/hold.ts": "a command that writes one file atomically",
  "agent/features/hold/hold-files.ts": "writes one file atomically, and answers after that",
  "agent/features/actions/action-runner.ts":
    "the Job is sent once, after its run is stored; test/agent/actions kills the agent",
  "agent/features/actions/action-output.ts":
    "the file is written whole, and again if the agent dies before it stores the result",
  "agent/features/operations/operation-files.ts":
    "each file is written whole; test/agent/repair kills the agent between them",
  "agent/features/repair/restart-workload.ts": "one request, which is counted before it is sent, and never repeated",
  "agent/identity/kube-backup.ts": "port backup: backup-sync.ts",
  "agent/hub-link/file-requests.ts": "requests a file of the mirror, which changes nothing",
  "agent/hub-link/mqtt-connection.ts": "port link: hub-session.ts",
  "agent/hub-link/poll-requests.ts": "port link: hub-session.ts",
  "agent/hub-link/reconnect.ts": "port link: hub-session.ts",
  "agent/store/open-store.ts": "a file without content, which keeps some disk space for the next start",
  "agent/status/server.ts": "the socket of this process; the next process makes its own",
  "agent/process/agent.ts": "passes a hold to hold-files.ts",
  "agent/process/facts-watcher.ts": "keeps facts in memory for the next report",
  "agent/features/failover/failover-lease.ts":
    "test/agent/failover/failover-lease.story.test.ts ends agents between these writes",
  "agent/features/failover/state-keeper.ts": "one object, written whole; test/agent/failover/state.test.ts",
  "agent/features/failover/local-state.ts": "repeated at each start until the cluster names this folder",
  "agent/features/failover/open-failover.ts": "deletes keys that site-keys.ts restores from the cluster",
  "agent/features/failover/content-copy.ts": "a file gets its name only after it was verified",
  "agent/features/failover/copy-transfer.ts": "a draft, which content-copy.ts verifies",
  "agent/install/failover-objects.ts": "the text of a Pod that `uninstall` starts",
  "agent/install/set-up-failover.ts": "a command that is run again; test/node/long ends it after each write",
  "agent/rights/follow-root.ts": "the same objects again, until all are applied",
  "agent/features/upgrade/acting-lease.ts":
    "leader-election.ts; test/agent/upgrade/leader-election.test.ts ends agents between these writes",
  "agent/features/upgrade/leader-election.ts":
    "test/agent/upgrade/leader-election.test.ts ends agents between these writes",
  "agent/features/upgrade/trial-checks.ts": "a copy of the data, which the next trial makes again",
  "agent/features/dry-run/dry-run-object.ts": "dry runs, which change nothing",
  "agent/apply/failure-policy.ts": "one write before the change that it guards; a repeated step makes it again",
  "agent/apply/release-claims.ts": "one annotation, which the agent writes whenever it finds it missing",
  "agent/apply/one-way-fields.ts": "a dry run, which changes nothing",
  "agent/losses/probe-pod.ts": "a dry run, which changes nothing",
  "hub/admin/backup-command.ts": "deletes its temporary copy; backup-file.ts writes the backup",
  "hub/admin/leader-label.ts": "the leader sets the label again every few seconds",
  "hub/admin/doctor-command.ts": "a temporary folder",
  "hub/admin/restore-command.ts": "each file is written whole; replace-file.ts puts the database in place last",
  "hub/broker/broker-connection.ts": "port bus: outbox.ts, ack-sender.ts, trust-relay.ts, ask-site.ts",
  "hub/broker/external-broker.ts": "port bus: outbox.ts, ack-sender.ts, trust-relay.ts, ask-site.ts",
  "hub/engine/publisher.ts": "a question, which the next report of the site repeats",
  "hub/broker/publish-to-both.ts": "port bus: passes on messages to each broker",
  "hub/broker/deliveries.ts": "port bus: passes on messages of embedded-broker.ts",
  "hub/broker/embedded-broker.ts": "port bus: outbox.ts, ack-sender.ts, trust-relay.ts, ask-site.ts",
  "cli/build/images/registry-client.ts": "requests a token, which changes nothing",
  "cli/join/join-files.ts": "each file is written whole, and `join create` goes on with those that exist",
  "cli/checkout/interrupted-apply.ts": "deletes its own note last; test/cli/apply/interrupted kills the command",
  "cli/sign/newer-in-history.ts": "a note that only saves time, written whole",
  "cli/sign/sign-file.ts": "temporary files for ssh-keygen",
  "cli/sign/signed-files.ts": "the commands that write signed files",
  "cli/commands/drive.ts": "deletes a join request that the hub has; reading it again changes nothing",
  "cli/commands/login.ts": "one file, written whole: without it, the person signs in again",
  "cli/commands/apply.ts": "a comment for a pull request, which no command reads",
  "cli/commands/plan.ts": "the comment for a pull request, which the next job writes again",
  "cli/publish/write-drive.ts": "temporary files",
  "cli/git/hooks.ts": "temporary files",
  "cli/git/silence-watch.ts": "temporary files",
  "cli/git/write-commit.ts": "temporary files",
  "cli/features/import/convert/kept.ts": "temporary files",
  "cli/build/content/helm.ts": "temporary files",
  "cli/build/content/needed-chart-files.ts": "temporary files",
  "cli/build/content/files-above.ts": "temporary files",
  "cli/features/repositories/remote-repositories.ts": "temporary files",
  "cli/lock/pull-chart.ts": "temporary files",
  "cli/features/import/old/charts.ts": "temporary files",
  "cli/features/import/old/files.ts": "temporary files",
  "cli/features/import/flux/flux-build.ts": "temporary files",
  "cli/features/import/old/kustomize.ts": "temporary files",
  "cli/features/import/run-import.ts": "temporary files",
  "cli/features/policies/policy-tool.ts": "temporary files",
  "cli/features/import/argo/template.ts": "temporary files",
  "cli/build/content/workspace.ts": "temporary files",
  "cli/hub-client.ts": "a request to the hub, which stores it before it answers",
  "cli/features/images/hub-images.ts": "an upload, which goes on where the hub's copy ends",
  "cli/features/images/publish-images.ts": "temporary files",
  "hub/http/routes/image-routes.ts": "deletes one file that no kept version needs",
  "shared/mirror/image-files.ts": "an upload gets its name when it is whole and has its hash",
  "shared/mirror/make-layer-delta.ts": "temporary files",
  "hub/store/fill-store.ts": "a new file, which is made again; its transactions have the journal of the database",
  "hub/store/move-store.ts": "test/hub/store/move-store.test.ts kills it around the mark of the old store",
  "hub/store/postgres-copy.ts": "passes a copy to fill-store.ts",
  "hub/store/folder-roster.ts": "a heartbeat, which is written whole, and again a few seconds later",
  "hub/store/leader-lease.ts": "port bus: passes on what the hub publishes",
  "cli/git/merge-file.ts": "temporary files for Git, which the next command writes again",
  "hub/process/daily-backups.ts": "deletes drafts and old backups, which the next backup does again",
  "hub/sending/json-client.ts": "retrying-sender.ts",
  "hub/features/ui/state/person.ts": "a request to the hub, which stores it before it answers",
  "hub/features/ui/site/site-logs.tsx": "a request to the hub, which audits it before it answers",
  "hub/features/ui/parts/send-verb.ts": "a request to the hub, which stores it before it answers",
  "shared/files/write-durably.ts": "site-keys.ts; a certificate is written whole, or again at the next start",
  "shared/images/seekable-layer.ts": "a temporary file of its caller",
  "shared/source/git-branch.ts": "a copy of the remote repository, which is cloned again when it is damaged",
  "shared/source/git-process.ts": "a copy of the remote repository, which is cloned again when it is damaged",
  "shared/source/git-server.ts": "downloads a pack into a temporary file of git-branch.ts",
  "shared/source/git-local.ts": "downloads a pack into a temporary file of git-branch.ts",
  "shared/source/git-ssh.ts": "downloads a pack into a temporary file of git-branch.ts",
};

/** Files whose journal calls are more than `NEAR` lines away from the effects. */
const IN_HELPERS = ["shared/mirror/mirror-folder.ts", "hub/assignments/outbox.ts"];
const NEAR = 4;

const JOURNAL = /[jJ]ournal(?:ed)?\(/;

test("each effect has a journal call, or a reason for none in this file", () => {
  const found = sourceFiles().filter((path) => {
    const lines = readFileSync(join(import.meta.dirname, "../..", path), "utf8").split("\n");
    const code = lines.map((line) => (/^(?:import| *\*| *\/\*\*| *\/\/)/.test(line) ? "" : line));
    return code.some(
      (line, at) =>
        EFFECT.test(line) && !code.slice(Math.max(0, at - NEAR), at + NEAR + 1).some((each) => JOURNAL.test(each)),
    );
  });
  expect(found.toSorted()).toEqual([...Object.keys(WITHOUT_JOURNAL), ...IN_HELPERS].toSorted());
});
