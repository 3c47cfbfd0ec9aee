import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { keyOfLoss } from "../../../shared/contract/messages/losses.ts";
import { itemOf } from "../facts/evidence.ts";
import { atSites, type SiteLoss, sitesWith, unacceptedLosses } from "../model/losses.ts";
import { allOf, type Reason } from "../model/reason.ts";
import type { Gate, GateInput } from "./gate.ts";
import { failuresOf } from "./wave-sites.ts";

/** A loss can be intended, so the sites keep the version, and a person decides. */
export function lossGate(input: GateInput): ReturnType<Gate> {
  const { run } = input;
  const found = reportedLosses(input);
  const pauses = run.pauses.map((pause) =>
    pause.kind === "gate" && pause.verdict.kind === "losses"
      ? { ...pause, verdict: currentVerdict(pause.verdict, found, input) }
      : pause,
  );
  return pauses.some((pause, index) => pause !== run.pauses[index] && !equalJson(pause, run.pauses[index]))
    ? { run: { ...run, pauses } }
    : found;
}

function reportedLosses({ run, counts, fleet }: GateInput): Reason[] {
  return run.plan.waves.flatMap(({ name: wave }, index): Reason[] => {
    const found = counts.group("marked", index).flatMap((marked) => {
      const member = marked.progress.hasLosses && fleet.get(marked.site);
      const losses = member ? unacceptedLosses(marked.site, itemOf(member.site, run.target.bundle), run) : [];
      return losses.length === 0 ? [] : { ...marked, losses: losses.map((loss) => ({ ...loss, site: marked.site })) };
    });
    const all = found.flatMap((each) => each.losses);
    const losses = [...Map.groupBy(all, keyOfLoss).values()].flatMap((same) =>
      atSites(
        same[0] as SiteLoss,
        same.map(({ site }) => site),
      ),
    );
    return found.length === 0 ? [] : [{ kind: "losses", wave, sites: allOf(failuresOf(found)), losses }];
  });
}

/**
 * The pause stays when its losses have ended, because the later waves may lack what has ended them.
 * But it no longer names these losses, and so `resume` does not accept them.
 */
function currentVerdict(verdict: Reason<"losses">, found: readonly Reason[], { run, fleet }: GateInput): Reason {
  if (verdict.hasEnded) return found[0] ?? verdict;
  const losses = verdict.losses.flatMap((loss) => {
    const lasts = (id: string): boolean => {
      const member = fleet.get(id);
      const item = member && itemOf(member.site, run.target.bundle);
      return item?.state !== "committed" || item.losses?.some((each) => keyOfLoss(each) === keyOfLoss(loss)) === true;
    };
    return atSites(loss, sitesWith(loss).filter(lasts));
  });
  return { ...verdict, losses, ...(losses.length === 0 && { hasEnded: true }) };
}
