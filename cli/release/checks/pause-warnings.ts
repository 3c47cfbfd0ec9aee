import { command } from "../../../shared/texts/behind-reasons.ts";
import { askHub } from "../../agents/ask-hub.ts";
import type { CliContext } from "../../context.ts";
import type { ReleasePlan } from "../plan-release.ts";

/** A person's release ends another person's pause, whereas `skerry apply` keeps it. */
export async function pauseWarnings(context: CliContext, { version, outdated }: ReleasePlan): Promise<string[]> {
  const names = outdated.flatMap(({ name, deployed }) => (deployed === null ? [] : name));
  const paused = names.length > 0 && (await askHub(context, (hub) => hub.rollouts({ phase: "paused", last: 1 })));
  return (paused ? paused.runs : []).flatMap(({ rollout, id, heldBy, keepsPause }) => {
    if (!names.includes(rollout) || keepsPause !== true) return [];
    const { who, reason } = heldBy?.find((each) => each.reason === "person")?.figures ?? {};
    const pause = who === undefined ? `A person has paused ${id}` : `${who} has paused ${id} (${reason})`;
    return `${pause}. This release ends that pause, and ${version} starts in the first wave. To pause it too, run ${command(`rollout pause ${rollout}`)} afterwards`;
  });
}
