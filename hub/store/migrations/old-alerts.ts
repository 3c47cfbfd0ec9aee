import { ownValue } from "../../../shared/own-value.ts";
import { DEPENDENCY_TEXT } from "../../../shared/texts/dependency-text.ts";
import { type Alert, type AlertState, severityOf } from "../alert-state.ts";

/** Hubs before 0.11.0 stored the subjects of an alert, but neither its causes nor its title. */
type OldAlert = Pick<Alert, "id" | "kind" | "since" | "total" | "changedAt" | "endedAt" | "sent"> & {
  subjects: readonly string[];
  first: string;
  words: string;
  openedAt?: number;
};

export type OldAlertState = Omit<AlertState, "alerts"> & { alerts: readonly (Alert | OldAlert)[] };

/** An old alert keeps its id and its labels, so its receivers do not take it for a new one. */
export function withPresentAlerts(state: OldAlertState): AlertState {
  return { ...state, alerts: state.alerts.map((alert) => ("faults" in alert ? alert : converted(alert))) };
}

function converted(old: OldAlert): Alert {
  const { id, kind, since, total, changedAt, endedAt, sent, subjects, words, openedAt = since } = old;
  return {
    id,
    kind,
    since,
    total,
    changedAt,
    endedAt,
    sent,
    openedAt,
    severity: severityOf(kind),
    title: ownValue(DEPENDENCY_TEXT, kind)?.title ?? titleOf(old),
    lines: words.split("\n").filter(Boolean),
    faults: subjects.map((subject) => ({ subject })),
  };
}

function titleOf({ kind, first, total }: OldAlert): string {
  const isState = ["paused", "offline", "stuck"].includes(kind);
  if (!isState) return `The alert "${kind}" about ${first}${total > 1 ? ` and ${total - 1} more` : ""}`;
  return total === 1 ? `${first} is ${kind}` : `${total} ${kind === "paused" ? "rollouts" : "sites"} are ${kind}`;
}
