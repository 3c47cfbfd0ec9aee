import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Answers } from "../../../agent/hub-link/answers.ts";
import type { Ask } from "../../../shared/contract/messages/protocol.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { BOOT as boot } from "./session-site.ts";

const ASK = { id: "q-1", deadline: "2026-11-02T08:01:00Z" };

test.each<Ask>([
  { ...ASK, what: "objects" },
  { ...ASK, what: "logs", boot, query: { of: "current", lines: 10 } },
  { ...ASK, what: "repair", boot, request: { do: "result", bundle: "pos", action: "test", id: "a" } },
])("an error during the question `$what` is logged, and does not end the agent", async (ask) => {
  const fail = () => Promise.reject(new Error("no such thing"));
  const [error, send] = [vi.fn<() => void>(), vi.fn<() => void>()];
  const failing = { siteObjects: fail, siteLogs: fail, operations: { carryOut: fail, syncedTime: () => null } };
  const deps = { ...failing, store: inMemoryAgentStore(), clock: new FakeClock(0), log: { ...quiet, error }, boot };
  new Answers(deps, send).answerQuestion(ask);
  await setImmediate();
  expect(JSON.stringify(error.mock.calls)).toContain("no such thing");
  expect(send).not.toHaveBeenCalled();
});
