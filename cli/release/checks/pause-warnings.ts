import { command } from "../../../shared/texts/behind-reasons.ts";
import { askHub } from "../../agents/ask-hub.ts";
import type { CliContext } from "../../context.ts";
import type { ReleasePlan } from "../plan-release.ts";

/** A new version does not end a person's pause, unless it is a rollback or an emergency. */
export async function pauseWarnings(context: CliContext, plan: ReleasePlan): Promise<string[]> {
  const { version, outdated, isRevert } = plan;
  const names = outdated.flatMap(({ name, deployed, text }) =>
    deployed === null || isRevert || /^lane: *["']?emergency/m.test(text ?? "") ? [] : name,
  );
  const paused = names.length > 0 && (await askHub(context, (hub) => hub.rollouts({ phase: "paused", last: 1 })));
  return (paused ? paused.runs : []).flatMap(({ rollout, id, heldBy, keepsPause }) => {
    if (!names.includes(rollout) || keepsPause !== true) return [];
    const { who, reason } = heldBy?.find((each) => each.reason === "person")?.figures ?? {};
    const pause = who === undefined ? `A person has paused ${id}` : `${who} has paused ${id} (${reason})`;
    return `${pause}, and the pause stays for ${version}. To go on, run ${command(`rollout resume ${rollout}`)}`;
  });
}
