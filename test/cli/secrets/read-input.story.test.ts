import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseValue, parseValueList } from "../../../cli/features/secrets/read-input.ts";
import { readHiddenLine } from "../../../shared/process/hidden-prompt.ts";

const PEM = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

/** The parts arrive 200 ms apart, as over a slow connection. */
async function type(...parts: string[]): Promise<{ result: unknown; unread: unknown }> {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const terminal = new PassThrough();
  const reading = readHiddenLine(terminal, () => {}).catch((error: { fix: string }) => error.fix);
  for (const part of parts) {
    terminal.write(part.replaceAll("\n", "\r"));
    await new Promise(setImmediate);
    vi.advanceTimersByTime(200);
  }
  vi.runAllTimers();
  return { result: await reading, unread: terminal.read() };
}

test("the prompt takes one line exactly, however slowly it is typed", async () => {
  expect((await type(" a b", "#", "ä ", "\n", "\n")).result).toBe(" a b#ä ");
});

test.each([[[PEM]], [PEM.split(/(?<=\n)/)], [["one\ntwo"]]])(
  "the prompt refuses the paste %j, and leaves nothing of it for the shell",
  async (parts) => {
    expect(await type(...parts)).toEqual({ result: expect.stringContaining("--from-file"), unread: null });
  },
);

test("a key that is cut off is refused, and a whole one keeps every byte", () => {
  expect(parseValue(Buffer.from(PEM + PEM), "input")).toBe(PEM + PEM);
  for (const cut of [PEM.slice(0, 28), PEM + PEM.slice(0, 33)]) {
    expect(() => parseValue(Buffer.from(cut), "input")).toThrow("cut off");
  }
});

const cellOf = (cell: string, separator = ","): string | undefined =>
  parseValueList(`Passwords\r\nsite${separator} value\r\n\r\n s-1 ${separator}${cell}\r\n`, "list.csv", "PIN").get(
    "s-1",
  );

test.each([
  ['" two words "', " two words "],
  [' "a, ""b"" " ', 'a, "b" '],
  ['"one\r\ntwo\rthree\n"', "one\r\ntwo\rthree\n"],
  ['a"b  c', 'a"b  c'],
  ["0012345678901234567", "0012345678901234567"],
  ["12E45", "12E45"],
])("the cell %j is the value %j", (cell, value) => {
  expect([",", ";", "\t", "|"].map((separator) => cellOf(cell, separator))).toEqual([value, value, value, value]);
});

test.each([
  [" two words", "spaces around it"],
  ["two words ", "spaces around it"],
  ["word\t", "spaces around it"],
  ["1.23457E+15", "has rounded"],
  ["1,23457E+15", "has rounded"],
  ["1E+15", "has rounded"],
  ["########", "too narrow"],
  ["#NAME?", "error of a formula"],
])("the cell %j is refused", (cell, reason) => {
  expect(() => cellOf(cell, ";")).toThrow(reason);
});
