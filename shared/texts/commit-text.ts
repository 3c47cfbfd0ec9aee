import type { CommitStage, CommitView } from "../contract/api/commits.ts";
import { listFirst } from "../list-first.ts";
import { waitText } from "./forecast-text.ts";
import { formatCount } from "./labels.ts";
import { atTime, withLocalTimes } from "./time-text.ts";

const MAX_VERSIONS = 4;
const MAX_ROLLOUTS = 3;

/** Says in one or two sentences where a commit is, and when it can be everywhere. */
export function commitSentence(commit: CommitView, now: number): string {
  return `${reachSentence(commit, now)}${commit.isPartial ? " This counts only the sites of your role." : ""}`;
}

function reachSentence({ stages }: CommitView, now: number): string {
  if (stages.length === 0) return "The hub knows no version and no run that this commit has led to.";
  const bundles = [...Map.groupBy(stages, ({ bundle }) => bundle)].map(([bundle, own]) => {
    const sum = (key: "sites" | "of"): number => own.reduce((total, stage) => total + stage[key], 0);
    return { bundle, sites: sum("sites"), of: sum("of") };
  });
  const open = stages.filter(({ state }) => state !== "done");
  if (open.length === 0 && bundles.every(({ sites, of }) => sites === of)) return "It runs at all its sites.";
  const counts = bundles.map((each) => `${countText(each)}${bundles.length > 1 ? ` of ${each.bundle}` : ""}`);
  const failures = stages.flatMap(({ rollout, failed }) =>
    failed ? `${formatCount(failed, "site")} in ${rollout}` : [],
  );
  const failure = failures.length === 0 ? "" : `It has failed at ${failures.join(" and ")}. `;
  const reach = `${failure}It runs at ${counts.join(", ")}.`;
  const stopped = stages.flatMap(({ state, rollout }) => (state === "stopped" ? rollout : []));
  if (stopped.length === 0) return `${reach} ${outlook(open, now)}`;
  return `It was reverted or aborted in ${listFirst(stopped, MAX_ROLLOUTS)}. ${reach}`;
}

function outlook(open: readonly CommitStage[], now: number): string {
  if (open.length === 0) return "Its rollouts have completed, and the other sites are behind.";
  const wait = open.find(({ waiting }) => waiting)?.waiting?.message;
  return [wait && withLocalTimes(wait, now), endSentence(open, now)].filter(Boolean).join(" ");
}

function endSentence(open: readonly CommitStage[], now: number): string {
  const unknown = open.filter(({ end }) => end === null);
  const first =
    unknown.find(({ failed }) => failed) ?? unknown.find(({ waitsFor }) => waitsFor?.kind !== "rollout") ?? unknown[0];
  if (first !== undefined)
    return `The hub cannot say when it will reach all sites, because ${first.rollout} ${stateText(first, now)}.`;
  const end = open.reduce((latest, stage) => ((stage.end ?? "") > latest ? (stage.end ?? "") : latest), "");
  return Date.parse(end) > now
    ? `It will reach all sites ${atTime(end, now)} at the earliest.`
    : "Its rollouts wait only for their sites.";
}

/** For example: `1.4.0 at 20 of 149 sites, ends tomorrow at 04:00 at the earliest`. */
export function commitStageText(stage: CommitStage, now: number): string {
  const { version, failed } = stage;
  return [version && reachText(stage), failed && `failed at ${failed.toLocaleString("en")}`, stateText(stage, now)]
    .filter(Boolean)
    .join(", ");
}

/** Later versions have the commit too, so the text names the versions that the sites really run. */
function reachText(stage: CommitStage): string {
  const { version, running = [] } = stage;
  if (running.every((each) => each.version === version)) return `${version} at ${countText(stage)}`;
  const parts = running.map((each) => `${each.version} at ${each.sites.toLocaleString("en")}`);
  return `at ${countText(stage)} (${listFirst(parts, MAX_VERSIONS)})`;
}

function countText({ sites, of }: Pick<CommitStage, "sites" | "of">): string {
  return `${sites.toLocaleString("en")} of ${formatCount(of, "site")}`;
}

function stateText({ state, end, waitsFor }: CommitStage, now: number): string {
  if (state === "absent") return "has a version without the commit";
  if (state === "stopped") return "was reverted or aborted";
  if (state === "waiting") return "has not started its version yet";
  if (end === null) return waitsFor === undefined ? "is under way" : waitText(waitsFor);
  if (state === "done") return `completed ${atTime(end, now)}`;
  return Date.parse(end) > now ? `ends ${atTime(end, now)} at the earliest` : "waits only for its sites";
}
