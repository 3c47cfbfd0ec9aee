import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Progress } from "../../../cli/output/progress.ts";
import { noJournal } from "../../../shared/ports.ts";
import { waitUntil } from "../../support/wait.ts";

test("work that takes longer than a second shows its time and counts, and then disappears", async () => {
  const written: string[] = [];
  const progress = new Progress((text) => written.push(text));
  const journal = progress.counting(noJournal);
  const result = await progress.during("signing", async () => {
    journal("sign.write", "after");
    journal("sign.write", "after");
    await waitUntil(() => written.length > 0);
    return 7;
  });
  expect(result).toBe(7);
  expect(written[0]?.slice(4)).toMatch(/^signing, [1-9]\d* s, signatures written: 2$/);
  expect(written.at(-1)).toBe("\r\u001b[K");
});

test("fast work, and work without a terminal, shows nothing", async () => {
  const written: string[] = [];
  await new Progress((text) => written.push(text)).during("building", () => pause(10));
  await new Progress(undefined).during("building", () => pause(10));
  expect(written).toEqual([]);
});

test("where Git may ask for a password, no timer draws over the question", async () => {
  const written: string[] = [];
  const progress = new Progress((text) => written.push(text));
  const journal = progress.counting(noJournal);
  await progress.during(
    "publishing",
    async () => {
      await pause(2_000);
      expect(written).toEqual(["\r\u001b[Kpublishing...\r"]);
      journal("sign.write", "after");
      expect(written).toHaveLength(2);
      journal("publish.push", "before");
      expect(written.at(-1)).toBe("\r\u001b[Kpushing...\r");
    },
    { mayPrompt: true },
  );
});

test("the line stays while any work goes on", async () => {
  const written: string[] = [];
  const progress = new Progress((text) => written.push(text));
  const long = progress.during("reading", () => waitUntil(() => written.some((text) => text.includes("reading"))));
  await progress.during("reading", () => pause(10));
  await long;
  expect(written.at(-1)).toBe("\r\u001b[K");
});

test("a bar fits into one line, and ends with its work", async () => {
  const written: string[] = [];
  const progress = new Progress((text) => written.push(text.slice(4)));
  const shown = async (): Promise<string> => {
    written.length = 0;
    await waitUntil(() => written.length > 0);
    return written[0] ?? "";
  };
  await progress.during("copying images", async () => {
    progress.showBar(0.37, "of 1.2 MB");
    expect(await shown()).toBe("[#######.............] 37 % of 1.2 MB");
    // An empty layer.
    progress.showBar(0 / 0, "long ".repeat(30));
    expect(await shown()).toMatch(/^\[\.{20}\] 0 % .{52}$/);
  });
  expect(written.at(-1)).toBe("");
  expect(await progress.during("publishing", shown)).toMatch(/^publishing, \d+ s$/);
});

test("a loop that never waits shows how far it has come", () => {
  const now = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const written: string[] = [];
  const progress = new Progress((text) => written.push(text.slice(4)));
  for (const ms of progress.over("sealing", [600, 1200, 1300, 1800, 1900])) now.mockReturnValue(ms);
  expect(written).toEqual(["sealing, 2 of 5", "sealing, 4 of 5", ""]);
});

test("a log gets a line after four seconds of silence, also during a push, and few in an hour", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const progress = new Progress(undefined, (line) => lines.push(line));
  const push = (ms: number) =>
    progress.during("pushing main", async () => vi.advanceTimersByTime(ms), { mayPrompt: true });
  await push(3_000);
  progress.clear();
  await push(9_000);
  for (const ms of progress.over("sealing", [2_000, 2_000, 2_000])) vi.advanceTimersByTime(ms);
  expect(lines.splice(0)).toEqual(["pushing main, 4 s", "pushing main, 8 s", "sealing, 2 of 3"]);
  await push(3_600_000);
  expect(lines.splice(0).length).toBeLessThan(40);
  progress.stopLogging();
  await push(9_000);
  expect(lines).toEqual([]);
});
