import { AppError } from "../../shared/errors.ts";
import type { FleetMember } from "../fleet/site.ts";
import { runLookup } from "../rollout/archived-run.ts";
import type { Effect } from "../rollout/run.ts";
import { type Reassignment, reassignOnRequest } from "../rollout/sites/reassign.ts";
import { revertSite } from "../rollout/sites/site-revert.ts";
import type { Batch } from "../store/store.ts";
import type { SiteCommand } from "../views/snapshot.ts";
import type { DecisionInput } from "./decide.ts";
import type { EngineState } from "./engine-state.ts";
import { planHold } from "./site-holds.ts";

type State = Pick<EngineState, "members" | "runs" | "archive" | "meta">;

interface PlannedSiteCommand {
  /** To be stored before the decision. */
  batch: Batch;
  input: DecisionInput;
  words: string;
}

/** Throws `not-found`, and `usage` with the reason why the command cannot be done now. */
export function planSiteCommand(command: SiteCommand, state: State, now: number): PlannedSiteCommand {
  const { site, verb, who, reason, origin, bundles } = command;
  const known = state.members.get(site);
  if (known === undefined) throw new AppError("not-found", `there is no site ${site}`);
  if (verb === "hold" || verb === "release") return { input: {}, ...planHold(command, known.site, now) };
  // A restored hub assigns nothing, and does not know what the site should run.
  if (verb === "revert" && state.meta.restored !== null) {
    throw new AppError("usage", "the hub was restored, and starts nothing yet", { fix: "resume the rollout first" });
  }
  const member = bundles === undefined ? known : withBundles(known, bundles);
  const { effects, words } =
    verb === "revert" ? planRevert(member, bundles ?? [], state) : planReassignment(member, verb, state);
  // The reason comes last, because long events are cut at the end.
  const notice = {
    kind: "notice",
    site,
    code: null,
    who,
    words: `${verb} by ${who}: ${words}; reason: ${reason}`,
  } as const;
  const audited = { action: verb, target: `site ${site}`, who, reason, origin, result: words };
  return { batch: {}, input: { effects: [...effects, notice], command: audited }, words: `${site}: ${words}` };
}

interface SiteEffects {
  effects: readonly Effect[];
  words: string;
}

function planRevert(member: FleetMember, [bundle = ""]: readonly string[], { runs }: State): SiteEffects {
  const { effect, words } = revertSite(member, bundle, [...runs.values()]);
  return { effects: [effect], words };
}

function planReassignment(member: FleetMember, verb: "sync" | "retry" | "redeploy", state: State): SiteEffects {
  const { runs, archive, meta } = state;
  const paused = [...runs.values()].filter(({ phase }) => phase.kind === "paused");
  const pauses = { isFleetPaused: meta.paused !== undefined, runs: paused };
  const { effects, refused } =
    verb === "sync" ? checkConnected(member) : reassignOnRequest(member, verb, runLookup(runs, archive), pauses);
  if (effects.length === 0 && refused.length > 0) throw new AppError("usage", refused.join("; "));
  const done = effects.map(({ kind, bundle }) =>
    kind === "allow"
      ? `${bundle} follows its rollout again`
      : `${bundle} is assigned again with site record ${member.record}`,
  );
  return { effects, words: verb === "sync" ? "checks its sources now" : [...done, ...refused].join("; ") };
}

function withBundles(member: FleetMember, bundles: readonly string[]): FleetMember {
  const assigned = Object.entries(member.assigned).filter(([bundle]) => bundles.includes(bundle));
  return { ...member, assigned: Object.fromEntries(assigned) };
}

function checkConnected({ id, site }: FleetMember): Reassignment {
  const isConnected = site.presence !== "offline" && site.heardAt !== 0;
  return {
    effects: [],
    refused: isConnected ? [] : [`${id} is not connected: it checks its sources when it connects`],
  };
}
