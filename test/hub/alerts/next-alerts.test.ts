import { expect, test } from "vitest";
import {
  NO_ALERTS,
  nextAlerts,
  type Problem,
  type Problems,
  unsentAlerts,
  withSent,
} from "../../../hub/alerts/next-alerts.ts";
import { notificationOf } from "../../../hub/alerts/notification.ts";
import type { AlertKind, AlertState } from "../../../hub/store/alert-state.ts";

const HEALTH = { sites: 40, unhealthy: 0, silent: 3, updating: 0 };
const MINUTE = 60_000;
const NOTHING: Problems = {
  paused: new Map(),
  crashes: new Map(),
  restored: new Map(),
  approval: new Map(),
  refused: new Map(),
  offline: new Map(),
  stuck: new Map(),
  backup: new Map(),
  certificate: new Map(),
  database: new Map(),
  repository: new Map(),
  broker: new Map(),
  mirror: new Map(),
  standby: new Map(),
  root: new Map(),
  key: new Map(),
  statuses: new Map(),
  receivers: new Map(),
  node: new Map(),
  disk: new Map(),
  clock: new Map(),
  kubeCertificate: new Map(),
};

function problems(kind: AlertKind, subjects: readonly string[], more: Partial<Problem> = {}): Problems {
  const problem = { since: null, afterMs: kind === "offline" ? 60 * MINUTE : 0, words: "", ...more };
  return { ...NOTHING, [kind]: new Map(subjects.map((subject) => [subject, problem])) };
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
      messages.push(`${minute} ${notificationOf(alert, { fleet: "shops", page: null, health: HEALTH }).title}`);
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
  expect(messages).toEqual(["66 300 sites are offline", "130 300 sites are no longer offline"]);
  expect(state).toEqual(NO_ALERTS);
});

test("a short absence is no alert, and a second cut is a second one", () => {
  const away = (minute: number) => [
    ...(minute < 59 ? ["s-1"] : []),
    ...(minute >= 10 ? ["s-2"] : []),
    ...(minute >= 200 ? shops(100, 150) : []),
  ];
  const { messages } = play(300, (minute) => problems("offline", away(minute)));
  expect(messages).toEqual(["75 s-2 is offline", "265 50 sites are offline"]);
});

test("an alert ends although a few sites stay away, and names them; their end is told, too", () => {
  const away = (minute: number) => {
    if (minute < 100) return shops(0, 50);
    return minute < 300 ? ["s-7"] : [];
  };
  const { messages, state } = play(320, (minute) => problems("offline", away(minute)));
  expect(messages).toEqual([
    "65 50 sites are offline",
    "110 50 sites are no longer offline",
    "300 s-7 is no longer offline",
  ]);
  expect(state.alerts).toEqual([]);
});

test("a paused run is told at once, and runs that pause together are one alert", () => {
  const since = 3 * MINUTE;
  const { messages } = play(10, (minute) =>
    minute < 3 || minute > 8 ? NOTHING : problems("paused", ["pos-1", "till-4"], { since, words: "2 of 9 failed" }),
  );
  expect(messages).toEqual(["3 2 rollouts are paused", "9 2 rollouts are no longer paused"]);
});

test("a problem that came and went while a receiver was away is one message", () => {
  const open = nextAlerts(NO_ALERTS, problems("paused", ["pos-1"]), 0);
  const ended = nextAlerts(open, NOTHING, MINUTE);
  const [alert, ...more] = unsentAlerts(ended, "slack");
  expect(more).toEqual([]);
  expect(alert && notificationOf(alert, { fleet: "shops", page: null, health: HEALTH })).toMatchObject({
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

test("a stuck site that goes offline is not said to have recovered, until it reports that", () => {
  const [stuck, offline] = [problems("stuck", ["s-1"]), problems("offline", ["s-1"])];
  const { messages } = play(50, (minute) => (minute < 20 ? stuck : minute < 40 ? offline : NOTHING));
  expect(messages).toEqual([expect.stringMatching(/s-1 is stuck/), expect.stringMatching(/^40\D.*no longer stuck/)]);
});

test("the alert for an approval stays open while a hub that has restarted cannot judge the run", () => {
  const waiting = problems("approval", ["pos-2"]);
  const open = nextAlerts(NO_ALERTS, waiting, 0);
  expect(nextAlerts(nextAlerts(open, NOTHING, MINUTE, ["pos-2"]), waiting, 2 * MINUTE)).toBe(open);
  expect(nextAlerts(open, NOTHING, MINUTE).alerts).toMatchObject([{ endedAt: MINUTE }]);
});
