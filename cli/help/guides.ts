/** These texts help a person choose a command. The help shows them above the list of commands. */

const EXAMPLE = `Example:
  skerry fleet status                        Are all sites healthy?
  skerry release pos --watch                 Roll out what you have changed.
  skerry revert pos --reason TEXT            Revert a bad version.
  skerry site show s-0017                    What is wrong at this site?`;

/** The manual has the same table, and a test keeps the two equal. */
export const WHICH_VERB: readonly (readonly [command: string, when: string])[] = [
  ["site sync", "The site has not seen new content yet."],
  ["site retry", "A version failed there, and the cause is repaired."],
  ["site redeploy", "The site record has changed, and the site should use it."],
  ["site restart", "An application hangs, and its Pods should be replaced."],
  ["site run", "A test or repair that the bundle offers should run there."],
  ["site revert", "The new version is bad at this one site."],
  ["revert", "The new version is bad everywhere."],
  ["site hold", "The site should get no updates, but still correct drift."],
  ["site suspend", "A manual change in the cluster should stay for a while."],
  ["rollout pause", "No further site should get this version for now."],
];

/** Each key is the command path after `skerry`. The empty key is for `skerry` itself. */
export const GUIDES: Readonly<Record<string, string>> = {
  "": EXAMPLE,
  site: ["Which verb do I want?", ...WHICH_VERB.map(([command, when]) => `  ${command.padEnd(16)}${when}`)].join("\n"),
};
