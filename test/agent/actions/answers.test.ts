import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { Answers, type Operations } from "../../../agent/hub-link/answers.ts";
import type { OperationRequest } from "../../../shared/contract/messages/site-operation.ts";
import { runAnswer } from "../../support/action-run.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

test("many questions for a result neither block a run nor allow its replay, and no output is logged", async () => {
  const [boot, info, carryOut] = [
    "0".repeat(16),
    vi.fn<() => void>(),
    vi.fn<Operations["carryOut"]>(async () => runAnswer()),
  ];
  const unused = { store: inMemoryAgentStore(), siteObjects: async () => [], siteLogs: async () => ({ missing: "" }) };
  const operations = { carryOut, syncedTime: () => null };
  const answers = new Answers(
    { ...unused, clock: new FakeClock(0), log: { ...quiet, info }, boot, operations },
    () => {},
  );
  const ask = (id: string, request: OperationRequest) =>
    answers.answerQuestion({ what: "repair", id, boot, deadline: "", request });
  const target = { bundle: "pos", action: "test", id: "a" };
  for (const round of ["first", "replay"]) {
    for (let count = 0; count < 1001; count += 1) ask(`${round}-${count}`, { do: "result", ...target });
    ask("start", { do: "run", ...target, parameters: {} });
  }
  await setImmediate();
  expect(carryOut.mock.calls.filter(([request]) => request.do === "run")).toHaveLength(1);
  expect(JSON.stringify(info.mock.calls)).toMatch(/^(?!.*printed).*succeeded/);
});
