export interface BehindFacts {
  site: string;
  bundle: string;
  /** This is the version that the site should run, if the hub knows one. */
  wanted: string | null;
  rollout: string;
  /** This is null if the candidate is a removal. */
  candidate: string | null;
  /** This is a text such as `at 23:00`. */
  opensAt: string | null;
  /** Is set if no revert can take the site to the wanted version. */
  isBelowFloor?: true;
}

interface BehindText {
  /** Returns the clause that follows "because". */
  cause(facts: BehindFacts): string;
  /** Only the reasons that last until a person acts have a next step. */
  next?(facts: BehindFacts): string;
}

export function command(words: string): string {
  return `\`skerry ${words} --reason TEXT\``;
}

/**
 * A site does not remove a failed first version, because a takeover or a lost disk looks the same.
 */
export function removalAdvice(bundle: string): string {
  return `run \`skerry bundle remove ${bundle}\`, with \`--selector\` if other sites need the bundle`;
}

const awaited = ({ candidate }: BehindFacts): string =>
  `it waits for the ${candidate === null ? "removal" : `candidate ${candidate}`}`;
const resume = ({ rollout }: BehindFacts): string => `To continue, run ${command(`rollout resume ${rollout}`)}.`;
const revertToWanted = ({ bundle, wanted }: BehindFacts): string =>
  command(`revert ${bundle}${wanted === null ? "" : ` --to ${wanted}`}`);
const newRun = ({ rollout }: BehindFacts): string =>
  `The next run includes the site. Release a version, or run ${command(`rollout start ${rollout}`)}.`;

/** Explains each reason why a site runs neither the stable version nor the candidate. */
const TEXTS = {
  updating: { cause: () => "it has not finished its update" },
  "rolling-back": { cause: () => "it has not finished its rollback" },
  "no-rollback": { cause: () => "it cannot roll back from this reverted version", next: () => "Release a fix." },
  candidate: { cause: awaited },
  aborted: {
    cause: (facts) => `${awaited(facts)}, which is stopped`,
    next: ({ rollout }) => `Release a fix, or give the candidate up with ${command(`rollout revert ${rollout}`)}.`,
  },
  "no-stable": {
    cause: () => "that version is stopped, and no other version has completed for its labels",
    next: () => "Release a fix.",
  },
  step: { cause: () => "it updates in steps" },
  "step-failed": {
    cause: () => "the next step of its update has failed there",
    next: ({ site }) => `Repair the site, and run ${command(`site retry ${site}`)}.`,
  },
  "no-step": {
    cause: () => "a version in between is missing",
    next: () =>
      "Roll the missing version out to the site with another rollout file, or release a version with a lower `from`.",
  },
  window: {
    cause: ({ opensAt }) => `it waits for its window, which ${opensAt === null ? "never opens" : `opens ${opensAt}`}`,
  },
  owner: { cause: () => "the site's owner decides when it starts" },
  takeover: {
    cause: () => "the version would replace its own values, which needs an approval",
    next: ({ rollout, site }) => `To agree, run ${command(`rollout approve ${rollout} --site ${site}`)}.`,
  },
  drive: { cause: () => "it waits for the next USB drive" },
  deferred: { cause: () => "its update has to wait" },
  pace: { cause: () => "it waits for its turn" },
  offline: { cause: () => "it is offline" },
  held: {
    cause: () => "its updates are held or suspended",
    next: ({ site }) => `End the hold or the suspension that \`skerry site show ${site}\` names.`,
  },
  "not-ready": { cause: () => "it has not passed the dry run" },
  paused: { cause: () => "the fleet is paused" },
  mirror: { cause: () => "the hub's mirror lacks that version" },
  restore: {
    cause: () => "the hub was restored, and may have lost a revert",
    next: () => `To continue, run ${command("fleet resume")}.`,
  },
  upgrade: { cause: () => "the hub was upgraded, and an upgrade moves no site by itself", next: resume },
  failures: { cause: () => "failures at other sites have paused the catching up", next: resume },
  stopped: { cause: () => "that version is stopped", next: () => "Release a fix." },
  failed: {
    cause: () => "the update has failed there",
    next: ({ site }) => `Release a fix, or repair the site and run ${command(`site retry ${site}`)}.`,
  },
  pinned: {
    cause: () => "a person has pinned it with `site revert`",
    next: ({ site }) => `Release a fix, or end the pin with ${command(`site retry ${site}`)}.`,
  },
  skipped: { cause: () => "a person has skipped it", next: () => "The site gets the next version that you release." },
  late: { cause: () => "it joined late, and the rollout file has `late: ignore`", next: newRun },
  ahead: {
    cause: () => "the hub does not downgrade a site unless a person reverts its version",
    // Without a candidate, the version came from another rollout or from a USB drive.
    next: (facts) =>
      `Release a higher version in rollout ${facts.rollout}${facts.candidate && !facts.isBelowFloor ? `, or run ${revertToWanted(facts)}` : ""}.`,
  },
  ineligible: {
    cause: () => "it cannot run that version",
    next: () => "Correct the site record, or release a version that the site can run.",
  },
} satisfies Record<string, BehindText>;

export type BehindReason = keyof typeof TEXTS;

export const BEHIND_TEXT: Readonly<Record<BehindReason, BehindText>> = TEXTS;

/** A removal from some sites keeps other rollouts away from them, even after its revert. */
export const STOPPED_REMOVAL: BehindText = {
  cause: () => "the removal was reverted or aborted",
  next: ({ rollout }) =>
    `To give the site updates again, delete rollouts/${rollout}.yaml and the removal's folder in bundles/.`,
};
