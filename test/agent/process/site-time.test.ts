import { expect, it, vi } from "vitest";
import { recordClockChange, startedMessage } from "../../../agent/process/site-time.ts";
import type { NewEvent } from "../../../shared/contract/messages/event.ts";
import { FakeClock } from "../../support/clock.ts";

const NOT_SYNCED = /the clock is not known to be synced: .*`after`.* do not start/;
const NOW = Date.parse("2030-01-01T00:00:00Z");

it("reports at the start and after each change whether the clock is synced", () => {
  const events: NewEvent[] = [];
  const store = { addEvents: (added: readonly NewEvent[]) => void events.push(...added) };
  const log = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const clock = new FakeClock(Date.parse("2026-11-02T08:00:00Z"));
  expect(startedMessage({ now: NOW, synced: false })).toMatch(NOT_SYNCED);
  expect(startedMessage({ now: NOW, synced: true })).not.toMatch(NOT_SYNCED);
  recordClockChange(store, clock, log, { now: NOW, synced: false });
  recordClockChange(store, clock, log, { now: NOW, synced: true });
  const at = "2026-11-02T08:00:00Z";
  expect(events).toEqual([
    { at, kind: "source", words: expect.stringMatching(NOT_SYNCED) },
    { at, kind: "source", words: "the clock is synced now" },
  ]);
  const fullDisk = { addEvents: () => expect.fail("the disk is full") };
  recordClockChange(fullDisk, clock, log, { now: NOW, synced: false });
  expect(log.error).toHaveBeenCalledOnce();
});
