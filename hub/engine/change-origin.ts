import type { ChangeOrigin, OriginKind } from "../../shared/contract/api/change-origin.ts";
import { compareVersionOrder, shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { AnyRun } from "../rollout/model/archived-run.ts";
import { describeRevert } from "../rollout/status/run-status.ts";
import type { HubEvent } from "../store/store.ts";
import type { EngineState } from "./engine-state.ts";

type Origin = ChangeOrigin & { kind: OriginKind };
type Facts = Pick<EngineState, "runs" | "archive" | "members" | "rolloutFiles">;

/**
 * Adds to the event with which a site begins an update who has asked for that update. The answer is
 * stored with the event, because assignments are replaced, and runs are archived and deleted.
 */
export function withOrigin(event: SiteEvent, site: string, facts: Facts): HubEvent {
  const member = facts.members.get(site);
  const origin = event.kind === "applying" && member !== undefined ? originOf(event, member, facts) : undefined;
  return origin === undefined ? event : { ...event, origin };
}

/** In this event, `words` is one of the codes `assigned`, `adopted` and `retry`. */
function originOf({ bundle = "", digest, words }: SiteEvent, member: FleetMember, facts: Facts): Origin | undefined {
  if (words === "adopted") return { kind: "local" };
  const isIt = (version: { digest: string } | null | undefined) =>
    version != null && shortenDigest(version.digest) === digest;
  const sent = ownValue(member.assigned, bundle);
  const order = ownValue(member.site.orders, bundle);
  if (sent !== undefined && isIt(sent)) {
    if (order !== undefined && compareVersionOrder(order.set, sent.introduced) === 0)
      return { kind: order.verb === "revert" ? "site-revert" : order.verb, who: order.who, reason: order.reason };
    // A late site may take a step through the version of an archived run.
    const run = sent.kind === "repeat" ? undefined : (facts.runs.get(sent.run) ?? facts.archive.get(sent.run));
    if (run !== undefined) return sent.kind === "rollback" ? ofRevert(run, facts) : ofRun(run, member.id, words);
  }
  // The site may have been offline since it began, and may have another assignment by now.
  for (const run of [...facts.runs.values()].toReversed()) {
    const progress = run.target.bundle === bundle ? run.sites.get(member.id) : undefined;
    if (isIt(progress?.rollbackTo)) return ofRevert(run, facts);
    if (progress !== undefined && isIt(run.target)) return ofRun(run, member.id, words);
  }
  return undefined;
}

function ofRun(found: AnyRun, site: string, words?: string): Origin {
  const { id: run, startedBy: who, reason, commit } = found;
  if (words === "retry" && "sites" in found) {
    const retriedAt = found.sites.get(site)?.retriedAt;
    if (retriedAt !== undefined)
      return { kind: "retry", run, who: found.requests.find(({ at }) => at === retriedAt)?.who };
  }
  return reason === undefined ? { kind: "release", run, who, commit } : { kind: "start", run, who, reason };
}

function ofRevert({ id: run, rollout, revert, superseded }: AnyRun, { runs, rolloutFiles }: Facts): Origin | undefined {
  if (revert === undefined) return undefined;
  const { because } = revert;
  if (because.kind === "person") return { kind: "revert", run, who: because.who, reason: because.reason };
  if (because.kind !== "file") return { kind: "failures", run, reason: describeRevert(because, { partial: true }) };
  // A revert in Git to a stopped version starts no run, so only the file names its author.
  const next = runs.get(superseded?.by ?? "");
  if (next !== undefined) return { kind: "step-back", run, who: next.startedBy, commit: next.commit };
  const author = rolloutFiles?.get(rollout)?.author;
  const isThatCommit = author != null && (author.at ?? 0) <= revert.at;
  return { kind: "step-back", run, ...(isThatCommit && { who: author.name, commit: author.commit }) };
}
