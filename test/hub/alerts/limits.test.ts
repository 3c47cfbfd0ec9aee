/** Receivers refuse a message that is too large, so that nobody would ever see its alert. */
import { expect, test } from "vitest";
import { notificationOf } from "../../../hub/features/alerts/notification.ts";
import { slackMessage, teamsMessage } from "../../../hub/features/alerts/receivers/chat-messages.ts";
import type { Alert } from "../../../hub/store/alert-state.ts";

const COMMAND = "Release a fix, or run `skerry revert pos --reason TEXT`.";

/** An older hub may have stored such an alert, and has never been able to deliver it. */
function hugeAlert(letter: string, lines: number): Alert {
  const text = letter.repeat(2_000);
  const faults = Array.from({ length: 10_000 }, (_, index) => ({ subject: `${"s".repeat(57)}-${index}` }));
  return {
    id: "paused-1",
    kind: "paused",
    severity: "critical",
    title: `x${text}`,
    path: `/rollouts/${"r".repeat(63)}`,
    lines: ["", ...Array.from({ length: lines }, () => text), COMMAND],
    faults,
    total: faults.length,
    since: 0,
    openedAt: 0,
    changedAt: 0,
    endedAt: null,
    sent: {},
  };
}

const cases = ["a", "&", '"', "店", "🛒"].flatMap((letter) =>
  [1, 10, 11, 3_000].map((lines) => [lines, letter] as const),
);

test.each(cases)("an alert with %i long lines of %s fits Slack and Teams, and keeps its command", (lines, letter) => {
  const notification = notificationOf(hugeAlert(letter, lines), {
    fleet: "f".repeat(63),
    page: "https://hub.example.com",
    health: { sites: 10_000, unhealthy: 10_000, silent: 0, updating: 0 },
    nameOf: () => letter.repeat(100),
  });
  expect(notification.lines).toContain(COMMAND);

  // See https://docs.slack.dev/reference/block-kit/blocks.
  const { text, blocks } = slackMessage(notification) as { text: string; blocks: { text: { text: string } }[] };
  const [header = "", ...sections] = blocks.map((block) => block.text.text);
  expect(blocks.length).toBeLessThanOrEqual(50);
  expect(text.length).toBeLessThanOrEqual(4_000);
  expect(header.length).toBeLessThanOrEqual(150);
  expect([header, ...sections].filter((each) => each === "" || each.length > 3_000 || !each.isWellFormed())).toEqual(
    [],
  );

  expect(Buffer.byteLength(JSON.stringify(teamsMessage(notification)))).toBeLessThanOrEqual(28_000);
});
