import { expect, test } from "vitest";
import {
  NO_ALERTS,
  nextAlerts,
  type Problem,
  type Problems,
  subjectsOf,
  unsentAlerts,
  withSent,
} from "../../../hub/features/alerts/next-alerts.ts";
import { notificationOf } from "../../../hub/features/alerts/notification.ts";
import { type AlertState, severityOf } from "../../../hub/store/alert-state.ts";

const CONTEXT = {
  fleet: "shops",
  page: null,
  health: { sites: 40, unhealthy: 0, silent: 3, updating: 0 },
  nameOf: String,
};
const MINUTE = 60_000;
const NOTHING = problems("paused", []);

/** The hub cannot judge the `unknown` subjects. */
function problems(kind: string, subjects: readonly string[], more: Partial<Problem> = {}, unknown = ""): Problems {
  const problem: Problem = {
    kind,
    severity: severityOf(kind),
    gatherMs: kind === "paused" ? 0 : 5 * MINUTE,
    faults: subjects.map((subject) => ({
      subject,
      key: "",
      since: null,
      afterMs: kind === "offline" ? 60 * MINUTE : 0,
    })),
    describe: (faults) => ({
      cause: kind,
      title: `${faults.length > 2 ? faults.length : subjectsOf({ faults })} ${kind}`,
      lines: [],
    }),
    ...more,
  };
  const lasting = (_: string, subject: string) =>
    subject === unknown ? null : subjects.includes(subject) ? [{ key: "" }] : [];
  return { list: [problem], lasting, nameOf: String };
}

const shops = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => `s-${from + index}`);

/** Looks at the fleet every minute, sends to one receiver, and returns its titles with their minute. */
function play(minutes: number, at: (minute: number) => Problems) {
  let state: AlertState = NO_ALERTS;
  const messages: string[] = [];
  for (let minute = 0; minute <= minutes; minute += 1) {
    // A restart of the hub is between any two minutes.
    state = nextAlerts(JSON.parse(JSON.stringify(state)) as AlertState, at(minute), minute * MINUTE);
    for (const alert of unsentAlerts(state, "slack")) {
      messages.push(`${minute} ${notificationOf(alert, CONTEXT).title}`);
      state = withSent(state, alert, "slack", ["slack"]);
    }
  }
  return { messages, state };
}

test("a cut of 300 shops is one message, and its end is one", () => {
  // They are noticed over two minutes, and come back over ten.
  const gone = (minute: number) => {
    if (minute < 120) return shops(0, Math.min(300, minute * 150));
    return shops(Math.min(300, (minute - 120) * 30), 300);
  };
  const { messages, state } = play(200, (minute) => problems("offline", gone(minute)));
  expect(messages).toEqual(["66 300 offline", "130 Resolved: 300 offline"]);
  expect(state.alerts).toEqual([]);
});

test("a short absence is no alert, and a second cut is a second one", () => {
  const away = (minute: number) => [
    ...(minute < 59 ? ["s-1"] : []),
    ...(minute >= 10 ? ["s-2"] : []),
    ...(minute >= 200 ? shops(100, 150) : []),
  ];
  const { messages } = play(300, (minute) => problems("offline", away(minute)));
  expect(messages).toEqual(["75 s-2 offline", "265 50 offline"]);
});

test("an alert hands the few sites that stay away to a new one, which opens before it ends", () => {
  const away = (minute: number) => {
    if (minute < 100) return shops(0, 50);
    return minute < 300 ? ["s-7"] : [];
  };
  const { messages, state } = play(320, (minute) => problems("offline", away(minute)));
  expect(messages).toEqual([
    "65 50 offline",
    "110 s-7 is still offline",
    "110 Resolved: 50 offline",
    "300 Resolved: s-7 is still offline",
  ]);
  expect(state.alerts).toEqual([]);
});

test("a paused run is told at once, and the runs of one entry are one alert", () => {
  const { messages } = play(10, (minute) =>
    minute < 3 || minute > 8 ? NOTHING : problems("paused", ["pos-1", "till-4"]),
  );
  expect(messages).toEqual(["3 pos-1,till-4 paused", "9 Resolved: pos-1,till-4 paused"]);
});

test("a problem that came and went while a receiver was away is one message", () => {
  const open = nextAlerts(NO_ALERTS, problems("paused", ["pos-1"]), 0);
  const ended = nextAlerts(open, NOTHING, MINUTE);
  const [alert, ...more] = unsentAlerts(ended, "slack");
  expect(more).toEqual([]);
  expect(alert && notificationOf(alert, CONTEXT)).toMatchObject({
    state: "ended",
    lines: [
      "No site is unhealthy, and 3 of 40 sites are offline.",
      "Since 1970-01-01T00:00:00Z, until 1970-01-01T00:01:00Z",
    ],
  });
});

test("an alert that changed while it was sent is sent again in its new form", () => {
  const open = nextAlerts(NO_ALERTS, problems("paused", ["pos-1"]), 0);
  const [sent] = unsentAlerts(open, "slack");
  const ended = nextAlerts(open, NOTHING, MINUTE);
  if (sent === undefined) throw new Error("nothing to send");
  const after = withSent(ended, sent, "slack", ["slack", "email"]);
  expect(unsentAlerts(after, "slack")).toHaveLength(1);
  expect(unsentAlerts(after, "email")).toHaveLength(1);
});

test("a clock that was set back delays nothing for long, and nothing changes without a reason", () => {
  const before = nextAlerts(NO_ALERTS, problems("offline", ["s-1"]), 600 * MINUTE);
  const after = nextAlerts(before, problems("offline", ["s-1"]), 100 * MINUTE);
  expect(nextAlerts(after, problems("offline", ["s-1"]), 165 * MINUTE).alerts).toHaveLength(1);
  expect(nextAlerts(after, problems("offline", ["s-1"]), 101 * MINUTE)).toBe(after);
});

test("an alert stays open while the hub cannot judge its subject", () => {
  const [stuck, unknown] = [problems("stuck", ["s-1"]), problems("stuck", [], {}, "s-1")];
  const { messages } = play(50, (minute) => (minute < 20 ? stuck : minute < 40 ? unknown : NOTHING));
  expect(messages).toEqual(["5 s-1 stuck", "40 Resolved: s-1 stuck"]);
});

test("a cause that spreads slowly sends a few messages a day, and no site is without an alert", () => {
  const sick = (minute: number) => problems("stuck", shops(0, 1 + Math.floor(minute / 60)));
  const { messages, state } = play(20 * 60 + 30, sick);
  expect(messages).toEqual(["5 s-0 stuck", "65 s-1 stuck", "125 s-2 stuck", "605 8 stuck", "1085 8 stuck"]);
  expect(state.alerts.flatMap(subjectsOf).toSorted()).toEqual(shops(0, 21).toSorted());
});

test("a higher severity is a new alert, and the last sites of an incident are not", () => {
  const incident = { severity: "critical", isIncident: true } as const;
  const { messages, state } = play(60, (minute) =>
    minute < 20 ? problems("stuck", ["s-0"]) : problems("stuck", shops(0, minute < 27 ? 30 : 40), incident),
  );
  expect(messages).toEqual(["5 s-0 stuck", "25 30 stuck"]);
  expect(state.alerts).toMatchObject([{ severity: "warning" }, { severity: "critical", total: 40 }]);
});
