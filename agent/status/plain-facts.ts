/**
 * This file answers the three questions of a person at the site: do the applications work, is the
 * site connected, and is it known to be up to date?
 */
import { describeBlocked, runningProblem } from "../../shared/contract/messages/blocked.ts";
import { allCrashes } from "../../shared/contract/messages/crashes.ts";
import { type BundleStatus, isSettled, type Status, updateName } from "./status.ts";

/** The worst tone comes first. */
const TONES = ["bad", "warn", "moving", "held", "good"] as const;

export interface Fact {
  tone: (typeof TONES)[number];
  /** This is a sentence without its full stop. */
  text: string;
}

interface PlainFacts {
  applications: Fact;
  connection: Fact;
  updates: Fact;
}

export function plainFacts(status: Status): PlainFacts {
  return { applications: applicationsFact(status), connection: connectionFact(status), updates: updatesFact(status) };
}

/** Returns the worst of the three facts. */
export function headlineOf(status: Status): Fact {
  const { running, joining } = status;
  if (running === null) return { tone: "bad", text: "The agent is not running" };
  if (joining?.fix === null) return { tone: "moving", text: "Waiting to be accepted" };
  if (joining !== undefined) return { tone: "bad", text: "This machine cannot join yet" };
  const { applications, connection, updates } = plainFacts(status);
  const { tone, text } = worstOf([applications, connection, updates]);
  if (tone === "good") return { tone, text: "Up to date and healthy" };
  if (applications.tone !== "good") return { tone, text };
  return { tone, text: `Healthy, but ${text.replace(/^./, (first) => first.toLowerCase())}` };
}

/** Among equally bad facts, the first one wins. */
function worstOf(facts: readonly Fact[]): Fact {
  return facts.reduce((worst, fact) => (TONES.indexOf(fact.tone) < TONES.indexOf(worst.tone) ? fact : worst));
}

function applicationsFact({ problem, bundles }: Status): Fact {
  if (problem?.kind === "storage") return { tone: "bad", text: "The agent cannot write to its disk" };
  if (problem !== undefined) return { tone: "bad", text: "The agent cannot reconcile" };
  const installed = bundles.filter(({ version }) => version !== null);
  if (installed.length === 0) {
    const hasRun = bundles.some(({ marks }) => marks !== null);
    return { tone: "warn", text: hasRun ? "The agent does not know yet what runs here" : "Nothing is installed yet" };
  }
  const facts = installed.map((bundle): Fact => {
    const { tone, text } = conditionOf(bundle);
    return { tone, text: `${bundle.bundle} ${bundle.version} ${text}` };
  });
  return worstOf([{ tone: "good", text: "The applications work" }, ...facts]);
}

/** Says whether an installed version works. The text follows the name of the version. */
export function conditionOf(bundle: BundleStatus): Fact {
  const { state, objects, crashes } = bundle;
  if (state === "failed") return { tone: "bad", text: "failed" };
  if (state === "stuck") return { tone: "bad", text: "is stuck" };
  if (state === "reverting") return { tone: "warn", text: "is being restored" };
  if (!isSettled(state)) return { tone: "moving", text: "is being installed" };
  // Objects are not counted before the first cycle, or if the running version is not on disk.
  if (objects === null) {
    const isStarting = runningProblem(bundle) === null;
    return isStarting ? { tone: "moving", text: "is being checked" } : { tone: "warn", text: "cannot be checked" };
  }
  if (objects.healthy < objects.total) return { tone: "bad", text: "is not healthy" };
  const last = crashes && allCrashes(crashes).last;
  if (last !== undefined && last.digest === undefined && last.ago < 3_600)
    return { tone: "warn", text: "has crashed in the last hour" };
  return { tone: "good", text: "is running" };
}

function connectionFact({ hub, sources }: Status): Fact {
  if (hub === null) {
    const isCutOff = sources.length > 0 && sources.every(({ state }) => state !== "well");
    if (isCutOff) return { tone: "warn", text: "This site reaches none of its sources of updates" };
    return { tone: "good", text: "This site needs no connection to an operator" };
  }
  if (hub.connected) return { tone: "good", text: "This site is connected to its operator" };
  const since = hub.lostAt ?? hub.heardAt;
  return { tone: "warn", text: `Not connected to the operator${since === null ? "" : ` since ${since}`}` };
}

function updatesFact(status: Status): Fact {
  const { suspended, held, waiting = [], bundles } = status;
  const facts: Fact[] = [];
  if (suspended !== undefined) facts.push({ tone: "held", text: `Manual changes stay: ${suspended}` });
  if (held !== null) facts.push({ tone: "held", text: "Updates are on hold" });
  for (const update of waiting) facts.push({ tone: "held", text: `${updateName(update)} ${WAITS[update.waitsFor]}` });
  for (const bundle of bundles) facts.push(...pendingWork(bundle, status));
  return worstOf([...facts, knowledgeFact(status)]);
}

const WAITS = {
  hold: "waits for the end of the hold",
  approval: "waits for your approval",
  window: "waits for the next window",
  rollout: "waits for its turn",
} as const;

/** Lists what separates a bundle from the newest version, as its owners have signed it. */
function pendingWork(status: BundleStatus, { suspended, hub }: Status): Fact[] {
  const { bundle, version, wanted, newer, blocked, images, objects, isStopped } = status;
  const facts: Fact[] = [];
  if (isStopped)
    facts.push({ tone: "warn", text: `${bundle} ${version} was reverted or aborted, but still runs here` });
  if (suspended === undefined && (objects?.drifted ?? 0) > 0)
    facts.push({ tone: "warn", text: `${bundle} was changed by hand, and the agent has not undone that yet` });
  const update = wanted === null ? `A change of ${bundle}` : `The update to ${bundle} ${wanted}`;
  if (hasRolledBack(status)) facts.push({ tone: "warn", text: `${update} has failed, so ${version} runs again` });
  else if (images?.state === "downloading") facts.push({ tone: "moving", text: `${update} is being downloaded` });
  else if (blocked?.reason === "held" || blocked?.reason === "takeover")
    facts.push({ tone: "held", text: `${update} waits: ${describeBlocked(blocked)}` });
  else if (blocked !== undefined || (version === null && status.waitingOn !== null))
    facts.push({ tone: "warn", text: `${update} cannot start yet` });
  else if (wanted !== null) facts.push({ tone: "moving", text: `${update} has not started yet` });
  else if (newer !== undefined && hub?.connected === false)
    facts.push({
      tone: "held",
      text: `This site has downloaded ${bundle} ${newer}, but cannot ask whether to start it`,
    });
  else if (newer !== undefined)
    facts.push({ tone: "held", text: `The operator has not given ${bundle} ${newer} to this site` });
  return facts;
}

/** Returns true if the version that the site should run has failed, and the site has left it. */
export function hasRolledBack({ state, blocked, wanted, failed }: BundleStatus): boolean {
  return (
    state === "reverted" && (blocked?.reason === "failed-before" || failed.some(({ version }) => version === wanted))
  );
}

/** A site without work is up to date only if it would have heard of new work. */
function knowledgeFact({ hub, sources, sourcedAt, withheld }: Status): Fact {
  if (withheld !== null) return { tone: "warn", text: `Updates may have been kept from this site since ${withheld}` };
  const isInformed = hub === null ? sourcedAt !== null && sources.some(({ state }) => state === "well") : hub.connected;
  if (isInformed) return { tone: "good", text: "This site is up to date" };
  return { tone: "held", text: "This site cannot tell whether it is up to date" };
}
