import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { RetryingSender } from "../../../hub/sending/retrying-sender.ts";
import { ServerRefusal } from "../../../hub/sending/server-refusal.ts";
import type { CommitStatus } from "../../../hub/store/store.ts";
import { retryAfterMs } from "../../../shared/http/retry-after.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

function world(maxBackoffMs?: number) {
  const clock = new FakeClock(0);
  const wanted = new Map<string, CommitStatus>();
  const kept = new Map<string, CommitStatus>();
  const sent: string[] = [];
  const bad = new Set<string>();
  let busyMs = 0;
  const waitFor = (ms: number) => (busyMs = ms);
  const want = (rollout: string, words: string) =>
    wanted.set(rollout, { rollout, commit: "c".repeat(40), state: "pending", words });
  const sender = new RetryingSender<CommitStatus>({
    what: "the commit status",
    effect: "status.send",
    describe: ({ rollout }) => ({ rollout }),
    unsent: () => [...wanted.values()].filter((status) => kept.get(status.rollout)?.words !== status.words),
    send: async ({ rollout, words }) => {
      sent.push(`${clock.monotonic() / 1000} ${rollout} ${words}`);
      if (busyMs > 0) throw new ServerRefusal(429, "slow down", { retryAfterMs: busyMs });
      if (bad.has(rollout)) throw new Error("no");
    },
    onSent: async (status) => void kept.set(status.rollout, status),
    clock,
    maxBackoffMs,
    random: () => 1,
    journal: noJournal,
    log: quiet,
  });
  const pass = async (seconds: number) => {
    for (let left = seconds; left > 0; left -= 1) {
      clock.advance(1_000);
      await setImmediate();
    }
  };
  return { sender, want, sent, bad, waitFor, pass };
}

test("changes within a second are sent once, and a sent status is not repeated", async () => {
  const { sender, want, sent, pass } = world();
  for (const words of ["a", "b", "c"]) {
    want("pos", words);
    sender.sendSoon();
  }
  await pass(30);
  sender.sendSoon();
  await pass(30);
  expect(sent).toEqual(["1 pos c"]);
});

test("a refused status is retried with backoff in its current form, and does not delay the others", async () => {
  const { sender, want, sent, bad, pass } = world();
  bad.add("pos");
  want("pos", "a");
  want("base", "x");
  sender.sendSoon();
  await pass(80);
  expect(sent).toEqual(["1 pos a", "1 base x", "6 pos a", "16 pos a", "36 pos a", "76 pos a"]);
  await pass(4_000);
  const moments = sent.slice(-3).map((line) => Number(line.split(" ")[0]));
  expect((moments[2] ?? 0) - (moments[1] ?? 0)).toBe(600);
  want("pos", "b");
  bad.clear();
  sender.sendSoon();
  await pass(600);
  expect(sent.at(-1)).toMatch(/ pos b$/);
  const count = sent.length;
  await pass(2_000);
  expect(sent).toHaveLength(count);
});

test("a new status is sent at once while another one waits for its next attempt", async () => {
  const { sender, want, sent, bad, pass } = world();
  bad.add("pos");
  want("pos", "a");
  sender.sendSoon();
  await pass(40);
  want("base", "x");
  sender.sendSoon();
  await pass(5);
  expect(sender.deliveries.failure).toBe("no");
  await pass(35);
  expect(sent.slice(3)).toEqual(["36 pos a", "41 base x", "76 pos a"]);
});

test("sends nothing after stop", async () => {
  const { sender, want, sent, pass } = world();
  want("pos", "a");
  sender.sendSoon();
  await sender.stop();
  await pass(10);
  expect(sent).toEqual([]);
});

test("a server that asks to wait gets nothing in the meantime", async () => {
  const { sender, want, sent, waitFor, pass } = world();
  waitFor(120_000);
  want("pos", "a");
  want("base", "x");
  sender.sendSoon();
  await pass(60);
  waitFor(0);
  sender.sendSoon();
  await pass(100);
  expect(sent).toEqual(["1 pos a", "121 pos a", "121 base x"]);
});

test.each([
  ["30", 30_000],
  ["Wed, 02 Jan 2030 00:00:10 GMT", 10_000],
  ["Wed, 02 Jan 2000 00:00:00 GMT", 0],
  ["soon", 0],
  [undefined, 0],
  ["999999999999", 86_400_000],
])("Retry-After: %s", (header, ms) => {
  expect(retryAfterMs(header, Date.parse("2030-01-02T00:00:00Z"))).toBe(ms);
});

test("the backoff stays short for a receiver that forgets", async () => {
  const { sender, want, sent, bad, pass } = world(10_000);
  bad.add("pos");
  want("pos", "a");
  sender.sendSoon();
  await pass(40);
  expect(sent.map((line) => Number.parseInt(line, 10))).toEqual([1, 6, 16, 26, 36]);
});
