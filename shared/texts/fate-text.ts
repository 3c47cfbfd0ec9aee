/** Pages and commands say with these words what became of a version in a rollout. */
import type { FateState, FateView } from "../contract/api/bundle.ts";
import { type Label, PHASE } from "./labels.ts";

const LABELS: Readonly<Record<FateState, Label>> = {
  waiting: { text: "waiting", icon: "clock", tone: "none" },
  rolling: PHASE.rolling,
  paused: { ...PHASE.paused, tone: "warn" },
  stable: { ...PHASE.completed, text: "stable" },
  outdated: { ...PHASE.superseded, text: "outdated" },
  replaced: { ...PHASE.superseded, text: "replaced before it completed" },
  aborted: { ...PHASE.aborted, tone: "warn" },
  reverted: { ...PHASE.reverted, tone: "warn" },
};

export function fateLabel({ state }: Pick<FateView, "state">): Label {
  return LABELS[state] ?? { text: state, icon: "question", tone: "unknown" };
}

/** For example: `by ada: wrong prices`. Returns null unless the version was reverted or aborted. */
export function stopText({ who, reason }: FateView): string | null {
  if (reason === undefined) return null;
  return who === undefined ? `because ${reason}` : `by ${who}: ${reason}`;
}
