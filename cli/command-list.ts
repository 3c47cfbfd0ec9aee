import type { Command } from "commander";
import type { CliContext } from "./context.ts";

/**
 * All commands of `skerry`, in the order and under the headings of the help. A command's module is
 * loaded only when that command runs, so the help and the completion of names need none of them.
 */

/** Loads a function that creates the command, or a group that has it as one of its commands. */
export type Loader = () => Promise<(context: CliContext) => Command>;

export type Entry = readonly [name: string, summary: string, source: Loader | Sections];

/** The entries of one list of commands, by their heading. */
export type Sections = Readonly<Record<string, readonly Entry[]>>;

const LOW_LEVEL = "Single steps, which `release` and `site accept` do for you:";

const fleetPause: Loader = async () => (await import("./commands/fleet/pause.ts")).fleetPauseCommands;
const FLEET: Sections = {
  "Commands:": [
    [
      "status",
      "show the health of the fleet, and what needs you",
      async () => (await import("./commands/fleet/status.ts")).fleetStatusCommand,
    ],
    [
      "events",
      "show what has happened, and who did it",
      async () => (await import("./commands/fleet/events.ts")).fleetEventsCommand,
    ],
    ["pause", "pause all rollouts, or plan a freeze", fleetPause],
    ["resume", "continue all rollouts", fleetPause],
  ],
};

const rolloutStatus = () => import("./commands/rollout/status.ts");
const runVerbs: Loader = async () => (await import("./commands/rollout/verb.ts")).rolloutVerbCommands;
const rolloutFiles: Loader = async () => (await import("./commands/rollout/sign.ts")).rolloutFileCommands;
const ROLLOUT: Sections = {
  "See what happens:": [
    ["ls", "list the rollouts with their latest run", async () => (await rolloutStatus()).rolloutLsCommand],
    ["status", "show a run, and what to do next", async () => (await rolloutStatus()).rolloutStatusCommand],
    ["watch", "follow a run until it ends or pauses", async () => (await rolloutStatus()).rolloutWatchCommand],
    [
      "history",
      "show the last runs, and who acted on them",
      async () => (await import("./commands/rollout/history.ts")).rolloutHistoryCommand,
    ],
  ],
  "Stop a version:": [
    ["pause", "give the version to no further site for now", runVerbs],
    ["revert", "undo one run, such as a change of values", runVerbs],
    ["abort", "end the run, and let the sites keep what they have", runVerbs],
  ],
  "Go on with a version:": [
    ["resume", "continue a paused run", runVerbs],
    ["approve", "approve the open wave", runVerbs],
    ["retry", "let the failed sites try again", runVerbs],
    ["skip", "take one site out of the run", runVerbs],
    ["promote", "open the next wave without waiting for the gate", runVerbs],
    ["start", "start a new run of the same version", runVerbs],
  ],
  "Work on a rollout file:": [
    [
      "plan",
      "show which sites each wave would have",
      async () => (await import("./commands/rollout/plan.ts")).rolloutPlanCommand,
    ],
    ["sign", "authorize the file, where the root requires that", rolloutFiles],
    ["schema", "print the JSON Schema for editors", rolloutFiles],
  ],
};

const siteVerbs: Loader = async () => (await import("./commands/site/verbs.ts")).siteVerbCommands;
const siteRecords: Loader = async () => (await import("./commands/site/sign.ts")).siteRecordCommands;
const siteSuspend = () => import("./commands/site/suspend.ts");
const SITE: Sections = {
  "Look at sites:": [
    ["ls", "list the sites, and what they run", async () => (await import("./commands/site/ls.ts")).siteLsCommand],
    ["show", "show one site in detail", async () => (await import("./commands/site/show.ts")).siteShowCommand],
    ["logs", "print the logs of a workload", async () => (await import("./commands/site/logs.ts")).siteLogsCommand],
  ],
  "Repair a site:": [
    ["sync", "look for new content now", siteVerbs],
    ["retry", "try a failed version again", siteVerbs],
    ["redeploy", "apply the same versions with the newest site record", siteVerbs],
    [
      "restart",
      "restart the Pods of a workload",
      async () => (await import("./commands/site/restart.ts")).siteRestartCommand,
    ],
    ["revert", "revert to the previous version", siteVerbs],
    ["run", "run an action of a bundle", async () => (await import("./commands/site/run.ts")).siteRunCommand],
    ["result", "print the result of an action", async () => (await import("./commands/site/run.ts")).siteResultCommand],
  ],
  "Leave a site alone for a while:": [
    ["hold", "give the site no new versions", siteVerbs],
    ["release", "end a hold", siteVerbs],
    ["suspend", "let manual changes in the cluster stay", async () => (await siteSuspend()).siteSuspendCommand],
    ["resume", "end a suspension", async () => (await siteSuspend()).siteResumeCommand],
    [
      "mark-known",
      "keep known trouble out of headline and alerts",
      async () => (await import("./commands/site/mark-known.ts")).siteMarkKnownCommand,
    ],
  ],
  "Add, change and remove sites:": [
    ["accept", "accept the machines that ask to join", siteRecords],
    ["label", "change the labels of sites", async () => (await import("./commands/site/label.ts")).siteLabelCommand],
    ["set", "change the values of sites", async () => (await import("./commands/site/set.ts")).siteSetCommand],
    ["replace", "move a site to a new machine", siteRecords],
    ["retire", "close a site", siteRecords],
  ],
  [LOW_LEVEL]: [
    ["sign", "sign site records that you wrote yourself", siteRecords],
    ["schema", "print the JSON Schema of site files, for editors", siteRecords],
  ],
};

const bundles: Loader = async () => (await import("./commands/bundle/bundle.ts")).bundleCommand;
const BUNDLE: Sections = {
  "Work on a bundle:": [
    ["init", "create the folder of a new bundle", bundles],
    ["check", "find mistakes before a release", bundles],
    ["schema", "print the JSON Schema for editors", bundles],
    ["add", "allow a new bundle in the root and at the sites", bundles],
    ["remove", "delete a bundle at all sites", bundles],
    ["revert", "take a reverted change out of main", bundles],
  ],
  "Look at versions:": [
    ["ls", "list the versions", bundles],
    ["show", "show one version, and who signed it", bundles],
    ["diff", "compare two versions", bundles],
    ["render", "print the objects that a site applies", bundles],
    ["where", "list the sites that run a version", bundles],
  ],
  "Free disk space:": [["prune-images", "delete old images from a mirror", bundles]],
  [LOW_LEVEL]: [
    ["lock", "download charts, and pin images to their digests", bundles],
    ["build", "build a version", bundles],
    ["sign", "sign a version", bundles],
    ["verify", "verify a version as the sites do", bundles],
    ["publish", "publish a signed version", bundles],
  ],
};

const secrets: Loader = async () => (await import("./commands/secret/secret.ts")).secretCommand;
const SECRET: Sections = {
  "Values:": [
    ["set", "set or rotate a secret value", secrets],
    ["unset", "remove a secret value", secrets],
    ["revert", "after a revert, restore the values that sites run", secrets],
    ["ls", "list the variables and who can read them", secrets],
    ["get", "print a value", secrets],
    ["sign", "add your signature to the values", secrets],
  ],
  "People who can read them:": [
    ["key", "create or replace your own key", secrets],
    ["grant", "let another person read the values", secrets],
    ["revoke", "take that right away", secrets],
  ],
};

const joins: Loader = async () => (await import("./commands/join.ts")).joinCommand;
const JOIN: Sections = {
  "Commands:": [
    ["create", "create join files for new machines", joins],
    ["ls", "list the batches of join files", joins],
    ["revoke", "make a batch of join files invalid", joins],
  ],
};

const drives: Loader = async () => (await import("./commands/drive.ts")).driveCommand;
const DRIVE: Sections = {
  "Commands:": [
    ["write", "write a drive before a visit", drives],
    ["read", "give the hub the reports after a visit", drives],
  ],
};

const network: Loader = async () => (await import("./commands/network.ts")).networkCommand;
const NETWORK: Sections = {
  "Commands:": [
    ["set", "change the proxy, CA or keep-alive of sites", network],
    ["reset", "restore the settings of the installation", network],
    ["status", "show which sites use their settings", network],
  ],
};

const roots: Loader = async () => (await import("./commands/root/root.ts")).rootCommand;
const ROOT: Sections = {
  "Commands:": [
    ["show", "show who may sign what", roots],
    ["verify", "verify the chain of roots", roots],
    ["init", "create the first root from a draft", roots],
    ["rotate", "create the next root from a draft", roots],
    ["sign", "sign the newest root", roots],
  ],
};

const audit: Loader = async () => (await import("./commands/audit.ts")).auditCommand;
const AUDIT: Sections = {
  "Commands:": [
    ["ls", "show who changed what, and why", audit],
    ["export", "print the log for an archive", audit],
    ["verify", "prove that the log was not changed", audit],
  ],
};

const AGENT: Sections = {
  "Commands:": [
    [
      "bundle",
      "write the bundle that upgrades the agents",
      async () => (await import("./commands/agent.ts")).agentCommand,
    ],
  ],
};

const HEAD: Sections = {
  "Commands:": [["sign", "create and sign head.json", async () => (await import("./commands/head.ts")).headCommand]],
};

export const COMMANDS: Sections = {
  "Daily work:": [
    ["fleet", "see the health of the whole fleet, or pause it", FLEET],
    ["try", "run your changes at a test site", async () => (await import("./commands/try.ts")).tryCommand],
    [
      "release",
      "build, sign, publish and roll out a bundle",
      async () => (await import("./commands/release.ts")).releaseCommand,
    ],
    [
      "revert",
      "revert an application to an earlier version",
      async () => (await import("./commands/revert.ts")).revertCommand,
    ],
    [
      "plan",
      "show what a merge would change at the sites",
      async () => (await import("./commands/plan.ts")).planCommand,
    ],
    ["apply", "sign and publish all that main says", async () => (await import("./commands/apply.ts")).applyCommand],
    ["rollout", "watch, pause or approve a rollout", ROLLOUT],
    ["site", "look at a site, repair it, or accept a new one", SITE],
    ["secret", "give passwords and other secret values to sites", SECRET],
  ],
  "Set up and grow the fleet:": [
    ["init", "start a fleet in a Git repository", async () => (await import("./commands/init.ts")).initCommand],
    ["join", "create the files with which new machines join", JOIN],
    ["bundle", "add, check, compare and remove applications", BUNDLE],
    [
      "import",
      "make bundles from a repository of Flux or Argo CD",
      async () => (await import("./commands/import.ts")).importCommand,
    ],
    ["agent", "upgrade the agents", AGENT],
    ["drive", "update sites that are not connected, by USB drive", DRIVE],
    ["network", "change how sites reach the hub", NETWORK],
  ],
  "People and access:": [
    ["login", "sign in to the hub", async () => (await import("./commands/login.ts")).loginCommand],
    ["logout", "sign out", async () => (await import("./commands/login.ts")).logoutCommand],
    [
      "who-can",
      "list the people who may do something",
      async () => (await import("./commands/who-can.ts")).whoCanCommand,
    ],
    ["audit", "show and verify who changed what", AUDIT],
  ],
  "Low-level steps:": [
    ["root", "edit and sign the root of trust", ROOT],
    ["head", "sign the daily list of the newest versions", HEAD],
    [
      "publish",
      "publish roots, site records and the head",
      async () => (await import("./commands/publish.ts")).publishCommand,
    ],
  ],
  "This command:": [
    [
      "doctor",
      "check this machine and its access to the hub",
      async () => (await import("./commands/doctor.ts")).doctorCommand,
    ],
    [
      "completion",
      "print a completion script for your shell",
      async () => (await import("./commands/completion.ts")).completionCommand,
    ],
  ],
};
