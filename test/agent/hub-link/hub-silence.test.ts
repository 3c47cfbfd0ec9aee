import { expect, test } from "vitest";
import { HubSilence } from "../../../agent/hub-link/hub-silence.ts";
import { FakeClock } from "../../support/clock.ts";

function site() {
  const clock = new FakeClock(0);
  const actions: string[] = [];
  // Each new connection also begins with a report.
  const act = (action: string) => () => {
    actions.push(action);
    silence.onReportSent();
  };
  const silence = new HubSilence({ clock, random: () => 1, sendReport: act("report"), leaveBroker: act("leave") });
  const pass = (minutes: number) => (clock.advance(minutes * 60_000), actions.splice(0));
  return { silence, pass };
}

test("an idle site sends nothing more while a hub is there, also after a standby has taken over", () => {
  const { silence, pass } = site();
  silence.onReportSent();
  silence.onHubGone();
  expect(pass(0.5)).toEqual([]);
  silence.onAck();
  expect(pass(24 * 60)).toEqual([]);
});

test("an idle site leaves within ten minutes, and reports once however often the broker warns", () => {
  const { silence, pass } = site();
  for (let count = 0; count < 100; count += 1) silence.onHubGone();
  expect(pass(10)).toEqual(["report", "leave"]);
});

test("without any hub, a site ends up moving four times a day, until a hub answers", () => {
  const { silence, pass } = site();
  silence.onReportSent();
  pass(24 * 60);
  expect(pass(24 * 60)).toHaveLength(4);
  silence.onAck();
  silence.onReportSent();
  expect(pass(5)).toEqual(["leave"]);
});
