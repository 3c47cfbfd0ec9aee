title: Error codes
intro: |
  An error has a code, a message, the place, and often the next step:

  ```text
  schema: unknown key "holdfor" (bundles/pos/bundle.yaml:19 /health/holdfor); did you mean holdFor?
  ```

  The same codes stand in the log, in events and reports, on the site page and in the web UI.
  Codes never change their meaning, so programs can rely on them. Messages may change.
refusals: |
  A document, a file or a message breaks a rule. Trying again does not help: change the content, or the
  rule.
failures: |
  Something did not work, and may work later. Agents and hubs try again automatically, with one
  exception: a version that failed at a site starts there again only when you ask for it.
codes:
  too-large:
    - cause: A file, an object or a message is larger than its limit. The message has both sizes.
      cure: Split it. An object of a bundle may have 1.5 MiB.
    - cause: A source has more than 64 new documents that the site refuses, or more data than Git may use.
      cure: Look at who can write to that source.
  malformed:
    - cause: The content is not in the format that it should be in, or it is cut off.
      cure: Correct the file at the line in the message. If it came from a source, publish it again.
  schema:
    - cause: A key is missing, is unknown, or has a value that is not accepted.
      cure: Correct the key at the line in the message. The pages of this reference have all keys.
    - cause: A rollout, a wave or a phase selects nothing.
      cure: Correct its labels or its objects.
  unsupported:
    - cause: This version does not do what the file asks for.
      cure: Follow the next step in the message. [limits.md](../limits.md) has the list.
    - cause: The agent is older than `minAgent` of the version.
      cure: Update the agent.
    - cause: A bundle has a Secret that is not encrypted.
      cure: Encrypt it with `sops` ([secrets.md](../bundles/secrets.md)), or list it under `plainSecrets`.
  signature:
    - cause: A signature does not match the content, or was made for another kind of document.
      cure: Sign the file again with the `sign` command of `skerry`.
    - cause: A file that SOPS encrypted was changed without `sops`.
      cure: Change it with `sops edit`.
  threshold:
    - cause: A document has fewer valid signatures than the root requires.
      cure: Have it signed with more of the keys in the message, then publish it.
    - cause: The root requires signed orders, and a rollout file has none.
      cure: Run `skerry rollout sign NAME --key KEY`, and commit both files.
    - cause: In a new root, the threshold of a role or a delegation is too low, or higher than its number of keys.
      cure: Correct `threshold` or `keys` in [root.yaml](root.md).
  key:
    - cause: The key has a type that is not accepted, has a passphrase, or is not named by the root for this document.
      cure: Use a key that the root names. Add a key with a passphrase to `ssh-agent`, and name its `.pub` file.
    - cause: A site cannot decrypt a secret, because the group key in its record is for another `box`.
      cure: Sign the site record again with `--group-key`.
  root-chain:
    - cause: The first root is not the one in `root.digest`.
      cure: Compare the configuration with the output of `skerry root show`.
    - cause: A root does not follow the one before, or a second root has the same number (a fork).
      cure: Find out who signed it. Sites and hub keep the root that they have.
    - cause: A site record needs a newer root than the site has.
      cure: Run `skerry publish`.
  fleet:
    - cause: A document or a message belongs to another fleet.
      cure: Check `fleet` and the address of the repository in the configuration.
  undelegated:
    - cause: The root has no delegation for the name or the epoch of the bundle, or does not have the role.
      cure: Add it to `root.yaml` and run `skerry root rotate`, or use a name that a delegation covers.
  scope:
    - cause: The `scope` of the version does not match the labels of the site.
      cure: Change the labels in the site record, or `scope` in a new version.
  rushed:
    - cause: The time `scope[].after` of the version has not passed for this site.
      cure: Wait. The site starts automatically at the time in the message.
  rollback:
    - cause: The version is lower than the one that the site has committed, and the assignment does not allow a rollback.
      cure: To revert, commit the lower `version` in the rollout file, or run `skerry revert`.
    - cause: A `head.json` or an order is older than the last one that was accepted.
      cure: Sign a new one.
    - cause: The history of Git has a newer root or `sealed/values.json` than your checkout.
      cure: Run `git pull`. If somebody has reverted or deleted the file, restore it with the line in the message.
  floor:
    - cause: The version is below the lowest one that the site may roll back to (`floor`).
      cure: Release the old content as a new version.
    - cause: The epoch of the version is below that of its delegation.
      cure: Build, sign and publish the content as a new version.
    - cause: The site has completed a phase with `noReturn` of a higher version.
      cure: Publish a higher version.
  equivocation:
    - cause: Two documents have the same number or version and different content.
      cure: Find out who signed both, and sign the right content with a higher number.
    - cause: You publish a version that exists, or that was built before somebody else published.
      cure: Raise `version` in `bundle.yaml`, or run `git pull`, then build and sign again.
  claimed:
    - cause: An object of the version belongs to another bundle of the site.
      cure: Remove the object from one of the two bundles, or [move it](../operate/reorganize.md#move-an-object-to-another-bundle). The site then starts the version by itself.
  requires:
    - cause: The site does not run a bundle that this version requires, or runs an older version of it.
      cure: Roll out the required bundle first. The site then starts automatically.
    - cause: The site runs a version that is older than `from`.
      cure: The hub gives the site a version in between by itself. Without a hub, do that first.
    - cause: Another bundle of the site requires the version that runs now.
      cure: Change the other bundle first.
  future:
    - cause: The version was built more than a day ahead of the site's clock.
      cure: Correct the clock of the machine that built it, and build it again.
  digest:
    - cause: A file is missing or differs from what was signed. The site asks its next source.
      cure: Check the source in the message, and publish the version there again.
    - cause: A rollout file was changed after its order was signed.
      cure: Run `skerry rollout sign NAME --key KEY` again.
    - cause: Your build of a version differs from what another person has signed, although the sources are the same.
      cure: "[Use the same tools](release-rules.md#sign-on-different-machines) as that person."
  privilege:
    - cause: The delegation does not allow a namespace, a kind or a pod setting of the bundle.
      cure: Change the object, or the delegation in [root.yaml](root.md#bundles).
  image:
    - cause: An image has no digest.
      cure: Run `skerry bundle lock`, and commit `lock.yaml`.
  record:
    - cause: The site has no valid record, or its record does not have the keys of the site.
      cure: Sign a record with the keys that the agent prints at its first start, and publish it.
    - cause: The record is older than the one that the site has.
      cure: Sign it again. `--number` sets a higher number.
    - cause: The history of Git has a newer record than your checkout.
      cure: Run `git pull`. If somebody has reverted or deleted the file, restore it with the line in the message.
    - cause: The record says `retired`, so the site takes nothing new.
      cure: If the site is in use again, remove `retired`, sign the record and publish it.
    - cause: The record lacks a group for which a secret is encrypted.
      cure: Add the group to `groups`, and sign the record with `--group-key`.
    - cause: No site of a rollout may have the bundle.
      cure: Add the bundle to `bundles` in the site records.
  assignment:
    - cause: The assignment has expired, because the site has not heard from the hub for too long.
      cure: Restore the connection to the hub. It sends a new assignment.
    - cause: The clock of the site is not synchronised, and the assignment was made before the agent started.
      cure: Synchronise the clock, or restore the connection to the hub.
    - cause: The assignment is older than the last one, or is for another site.
      cure: Check that only one hub uses this `assignKey`.
  sender:
    - cause: The hub does not know the site that sends a message, or it sends for another site.
      cure: Sign a record for the site and publish it. Check `site` in its `agent.yaml`.
    - cause: The hub does not know your token, or its role does not allow the command.
      cure: Get a token with the role that you need, from `skerry-hub token create`.
  variable:
    - cause: A variable has no value, has a value that is not accepted, or is not declared.
      cure: Correct `variables` in `bundle.yaml`, or the value in the site record or the rollout file.
  policy:
    - cause: A rule under `checks` of the bundle is not true for an object.
      cure: Correct the object, or the rule.
    - cause: An object violates a Kyverno policy or a Rego rule of the fleet repository.
      cure: Change the object, or add an exception to the policy.
    - cause: Skerry expects a version to do harm.
      cure: Follow the advice in the message, or [accept the harm](release-rules.md#refusals).
  patch:
    - cause: An overlay has no target, or cannot be applied to it.
      cure: Write `apiVersion`, `kind`, `metadata.name` and `metadata.namespace` as in the target.
  unreachable:
    - cause: There is no connection, or no answer in time.
      cure: Check the address, the network, the proxy and the credentials.
  not-found:
    - cause: A file, a version, an image or a run does not exist.
      cure: Check the name. After a push, wait until the hub has read the commit.
    - cause: A Job disappeared before the site saw its result.
      cure: Check whether it did its work, then run `skerry site retry`.
  kube:
    - cause: The Kubernetes API server refused a request, or did not answer.
      cure: Read its answer in the message. If rights are missing, run `skerry-agent rbac` again.
  unhealthy:
    - cause: Objects failed, or were not healthy before `health.deadline`. The site rolls back.
      cure: Look at the object in the message. Publish a corrected version, or run `skerry site retry`.
  storage:
    - cause: The disk is full or cannot be written, or the database is damaged.
      cure: Free some space, or correct the rights. An agent replaces a damaged database automatically.
    - cause: A newer version of the program has written the database.
      cure: Upgrade this program, or restore the copy from before the upgrade.
  config:
    - cause: The configuration, or a file that it names, cannot be read or used. Or a tool is not installed.
      cure: Correct the path or the value in the message.
    - cause: A Git hook on your machine has refused a commit or a push, or has changed files.
      cure: Do what the hook asks, and run the command again. `--message` sets the commit message.
  usage:
    - cause: The command has wrong arguments, or is not possible in the present state.
      cure: Follow the message, or run the command with `--help`.
  busy:
    - cause: Another process uses the port, the database or the folder, or somebody published at the same time.
      cure: End the other process, or run the command again.
    - cause: The phase of a run, or the state of a site, does not allow the command.
      cure: Use one of the commands that the message names.
  fenced:
    - cause: Another hub has taken over. This one can change nothing.
      cure: Nothing, if you meant it. Otherwise run only one hub on each `dataDir`.
  internal:
    - cause: A bug.
      cure: Report it with the lines of the log around the message.
api: |
  The API of the hub answers with [RFC 9457](https://www.rfc-editor.org/rfc/rfc9457) problems. They
  have codes of their own in `code`.
problems:
  bad-request:
    cause: The query or the body is not accepted.
    cure: Correct the field in `detail`.
  unauthorized:
    cause: The request has no token that the hub knows.
    cure: "Send `Authorization: Bearer TOKEN`. `skerry-hub token create` makes a token."
  forbidden:
    cause: The role of the token does not allow this.
    cure: Ask somebody with the role, or for a token with another role.
  not-found:
    cause: The path, the rollout, the run or the site does not exist.
    cure: Check the name.
  conflict:
    cause: The state of the run or the site does not allow this, or no longer does.
    cure: Look at `run` in the answer, and decide again.
  too-large:
    cause: The body is too large.
    cure: Send less.
  misdirected:
    cause: The request uses a host name that is not the hub's.
    cure: Add the name to `http.names` in [hub.yaml](hub.md#http).
  busy:
    cause: Too many pages of the web UI are open, or a site has not answered a request for a repair.
    cure: Close some pages. Look at the events of the site before you ask it again.
  unavailable:
    cause: The hub cannot do it now. Nothing was changed.
    cure: Try again.
  internal:
    cause: A bug.
    cure: See the log of the hub.
exits: |
  All programs end with `0` if everything worked, `1` if something failed or was refused, `2` if the
  command was used wrongly, and `3` if it is not done yet. These commands say more:
exitCodes:
  "`skerry rollout status`, `skerry rollout watch`":
    "0": The run is completed.
    "1": The run is paused, aborted or reverted.
    "3": The run goes on, or has not started, or the hub is away when a watch reaches its `--timeout`.
  "`skerry plan`, `skerry apply`":
    "0": There is no error. A step may wait for a person.
    "1": A file has an error, or a step has failed.
    "3": With `--exit-code`, `--catch-up` or `--watch`, a part of `main` has not reached the sites yet.
  "`skerry-agent status`":
    "0": An agent runs here.
    "3": No agent runs here. The output comes from its database.
  "`skerry-agent plan`, `skerry-agent diff`":
    "0": Nothing would change.
    "1": The cluster would refuse a change, or did not answer.
    "3": Something would change.
  "`skerry-agent once`":
    "0": The site runs what it should.
    "1": Something failed or was refused.
    "3": The site did not finish before the timeout.
  "`skerry-agent install`":
    "0": The agent is up.
    "1": It cannot be installed.
    "3": It is not up yet.
  "`skerry-agent doctor`":
    "0": All is well.
    "1": Something needs a person.
  "`skerry-agent adopt`":
    "0": Everything new was taken, or nothing was new.
    "1": Something was refused or cannot start. With `--report`, also if an update has failed.
    "3": No agent answered. Run it again when the agent is up.
  "`skerry-agent run`, `skerry-hub run`":
    "0": It was stopped by SIGTERM or SIGINT.
    "1": It could not start, or failed.
