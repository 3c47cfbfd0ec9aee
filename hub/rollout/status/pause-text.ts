import type { Failure, Harm, PauseReason, SentenceView } from "../../../shared/api/run-status.ts";
import { hasNotStarted, resultText } from "../../../shared/texts/code-text.ts";
import { sitesOf } from "../../../shared/texts/site-health.ts";
import { aboutSites } from "./sentences.ts";

interface PauseText<Reason> {
  /** Continues a sentence that begins with "Paused" or "Reverted". */
  cause(why: Reason, version: string): string;
  /** Gives the cause without counts of sites, which a person with a limited role may not see. */
  briefly?(why: Reason): string;
  /** Returns sentences that name the sites that caused the pause. */
  sites?(why: Reason): (SentenceView | null)[];
  /** Says what a person can do about the pause. */
  next(why: Reason, rollout: string): string;
}

type FailedWave = Extract<PauseReason, { kind: "failures" | "cannotPass" }>;

const FAILED_WAVE = {
  briefly: ({ wave }) => `because too many sites failed in wave "${wave}"`,
  sites: ({ failed }) => byCode(failed),
  next: ({ failed }, rollout) =>
    failed.length > 0 && failed.every(hasNotStarted)
      ? `Remove what keeps the sites from starting, and run \`skerry rollout retry ${rollout} --reason TEXT\``
      : `Release a fix, or run \`skerry rollout revert ${rollout} --reason TEXT\``,
} satisfies Partial<PauseText<FailedWave>>;

/** This table turns the reason for a pause or a revert into sentences. */
const PAUSES: { [Kind in PauseReason["kind"]]: PauseText<Extract<PauseReason, { kind: Kind }>> } = {
  failures: {
    ...FAILED_WAVE,
    cause: ({ wave, failed, ended, over }, version) =>
      `because ${version} failed at ${sitesOf(failed.length, ended)} in wave "${wave}"${over === "0%" ? "" : `, which is more than ${over}`}`,
  },
  cannotPass: {
    ...FAILED_WAVE,
    cause: ({ wave, failed, counted, needed, broken }, version) =>
      broken
        ? `because ${sitesOf(failed.length, counted)} in the earlier wave "${wave}" became unhealthy with ${version}, and did not recover in time`
        : `because ${version} failed at ${sitesOf(failed.length, counted)} in wave "${wave}", whose gate needs ${needed} healthy`,
    sites: ({ failed, broken }) =>
      broken ? [aboutSites(idsOf(failed), (names) => `${names} stayed unhealthy`)] : byCode(failed),
  },
  notReady: {
    cause: ({ failed, counted, needed }) =>
      `because ${sitesOf(failed.length, counted)} ${wasOrWere(failed)} not ready, and the first wave needs ${needed} ready`,
    briefly: () => "because too many sites were not ready",
    sites: ({ failed }) => byCode(failed),
    next: (_, rollout) =>
      `Release a fix, or repair these sites and run \`skerry rollout retry ${rollout} --reason TEXT\``,
  },
  nobody: {
    cause: ({ wave }) =>
      `because no site can show that the version works: all sites ${wave === null ? "of the run" : `in wave "${wave}"`} are ahead, skipped or ineligible`,
    next: ({ wave }, rollout) =>
      `Correct rollouts/${rollout}.yaml, or go on with \`skerry rollout promote ${rollout}${wave === null ? "" : ` --wave ${wave}`} --reason TEXT\``,
  },
  silent: {
    cause: ({ sites, of, atMost }) =>
      `because ${sitesOf(sites.length, of)} ${wasOrWere(sites)} offline, which is more than ${atMost}`,
    briefly: ({ atMost }) => `because more than ${atMost} of the sites were offline`,
    sites: ({ sites }) => [aboutSites(sites, (names) => `The hub did not hear from ${names}`)],
    next: (_, rollout) => `When the sites are back, run \`skerry rollout resume ${rollout} --reason TEXT\``,
  },
  person: {
    cause: ({ who, reason, crashes, elsewhere }) =>
      crashes || elsewhere ? `because ${reason}` : `by ${who}: ${reason}`,
    next: ({ crashes, elsewhere }, rollout) =>
      elsewhere
        ? `Release a fix, or go on here anyway with \`skerry rollout resume ${rollout} --reason TEXT\``
        : `To ${crashes ? "accept the crashes so far and continue" : "continue"}, run \`skerry rollout resume ${rollout} --reason TEXT\``,
  },
  file: {
    cause: ({ words }) => `because its file cannot be used: ${words}`,
    next: (_, rollout) => `Push a valid rollouts/${rollout}.yaml`,
  },
};

/** A wave lacks its quorum, because it does not count the sites that were unhealthy before. */
const TOO_FEW_WITNESSES: PauseText<Extract<PauseReason, { kind: "nobody" }>> = {
  cause: ({ wave }, version) => `because too few sites in wave "${wave}" can show whether ${version} will work`,
  sites: ({ unhealthyBefore: sites = [] }) => [
    aboutSites(sites, (names) => `${names} ${wasOrWere(sites)} unhealthy before the update`),
  ],
  next: (_, rollout) =>
    `Repair these sites. Then run \`skerry rollout retry ${rollout} --reason TEXT\` if they have rolled back, and otherwise \`skerry rollout resume ${rollout} --reason TEXT\``,
};

const LOST_CLAIMS: typeof TOO_FEW_WITNESSES = {
  cause: ({ wave }, version) => `because a volume claim was deleted with its data while wave "${wave}" ran ${version}`,
  sites: ({ lostClaims = [] }) => [aboutSites(lostClaims, (names) => `The claim was lost at ${names}`)],
  next: ({ lostClaims: [site = "SITE"] = [] }, rollout) =>
    `To see which claim it was, run \`skerry fleet events --site ${site}\`, and restore its data. If the version did not cause the loss, run \`skerry rollout resume ${rollout} --reason TEXT\``,
};

const NO_PODS: typeof TOO_FEW_WITNESSES = {
  cause: ({ wave }, version) =>
    `because ${version} has no Pods, and ${wave === null ? "would stop the application" : `has stopped the application in wave "${wave}"`}`,
  next: (_, rollout) =>
    `If that is a mistake, run \`skerry rollout revert ${rollout} --reason TEXT\`. To stop the application at all sites, run \`skerry rollout resume ${rollout} --reason TEXT\``,
};

const HARM: PauseText<Extract<PauseReason, { kind: "cannotPass" }>> = {
  cause: ({ harm = {}, failed, counted }, version) =>
    `because ${describeHarm(harm, sitesOf(failed.length, counted), version)}`,
  briefly: () => "because another bundle turned unhealthy at too many updated sites",
  sites: ({ failed }) => [
    aboutSites(idsOf(failed), (names) => `It did not recover in time at ${names}`) ?? {
      text: "Your role does not show where",
    },
  ],
  next: (_, rollout) =>
    `Release a fix, or run \`skerry rollout revert ${rollout} --reason TEXT\`. If this version is not the cause, run \`skerry rollout resume ${rollout} --reason TEXT\``,
};

export function describeHarm({ bundle = "another bundle", others }: Harm, sites: string, version: string): string {
  const counts = others && others.of > 0 && [others.unhealthy, others.of].map((count) => count.toLocaleString("en"));
  return `${bundle} turned unhealthy at ${sites} after the update to ${version}${counts ? `, and at ${counts.join(" of ")} elsewhere` : ""}`;
}

function textOf(why: PauseReason): PauseText<PauseReason> {
  if ("harm" in why) return HARM as PauseText<PauseReason>;
  if ("stopsPods" in why) return NO_PODS as PauseText<PauseReason>;
  if ("lostClaims" in why) return LOST_CLAIMS as PauseText<PauseReason>;
  return ("unhealthyBefore" in why ? TOO_FEW_WITNESSES : PAUSES[why.kind]) as PauseText<PauseReason>;
}

/** Returns a clause such as `by ada: stock-taking`. With `partial`, it has no counts of sites. */
export function describePause(
  why: PauseReason,
  { version = "the version", partial }: { version?: string; partial?: true | undefined } = {},
): string {
  const { cause, briefly } = textOf(why);
  return partial && briefly ? briefly(why) : cause(why, version);
}

/** A file pauses a run when it cannot be used, but reverts a run when it steps back. */
export function describeRevert(why: PauseReason, options?: Parameters<typeof describePause>[1]): string {
  return why.kind === "file" ? `because ${why.words}` : describePause(why, options);
}

/** Names the sites that caused the pause. For a limited role, `why` may have none of them. */
export function pauseDetails(why: PauseReason): SentenceView[] {
  const sentences = textOf(why)
    .sites?.(why)
    .filter((sentence) => sentence !== null);
  return sentences?.length === 0 ? [{ text: "None of your sites is among them" }] : (sentences ?? []);
}

export function stepAfterPause(why: PauseReason, rollout: string): string {
  return textOf(why).next(why, rollout);
}

/** A pause lasts after its cause has ended, so its sentences are in the past tense. */
function wasOrWere(sites: readonly unknown[]): string {
  return sites.length === 1 ? "was" : "were";
}

const MAX_CODES = 3;

function idsOf(failed: readonly Failure[]): string[] {
  return failed.map(({ site }) => site);
}

function byCode(failed: readonly Failure[]): (SentenceView | null)[] {
  const groups = [...Map.groupBy(failed, resultText)].toSorted(([, a], [, b]) => b.length - a.length);
  return groups.slice(0, MAX_CODES).map(([text, group]) =>
    // Without "and", the last comma of the list would look like the end of it.
    aboutSites(idsOf(group), (names) => `At ${names.replace(/, (\S+)$/, " and $1")}, ${text ?? "the update failed"}`),
  );
}
