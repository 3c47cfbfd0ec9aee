import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, it } from "vitest";
import { holdFiles, readHoldRequests, releaseHold, writeHoldRequest } from "../../../agent/features/hold/hold-files.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { thrownCode } from "../../support/thrown.ts";

const filesOf = () => holdFiles({ dataDir: dirname(temporaryFile("x")) });

it("writes, replaces and deletes a request", () => {
  const files = filesOf();
  expect(readHoldRequests(files)).toEqual([]);
  writeHoldRequest(files, { by: "command", reason: "sale", forMs: 60_000 });
  expect(readHoldRequests(files)).toMatchObject([{ by: "command", reason: "sale", forMs: 60_000 }]);
  const [first] = readHoldRequests(files);
  writeHoldRequest(files, { by: "page", reason: "", forMs: null });
  const [second] = readHoldRequests(files);
  expect(second).toMatchObject({ by: "page", reason: "", forMs: null });
  expect(second?.id).not.toBe(first?.id);
  releaseHold(files);
  releaseHold(files);
  expect(readHoldRequests(files)).toEqual([]);
});

it("any existing file holds the site, and its first line is the reason", () => {
  const files = filesOf();
  const reason = (bytes: string | Uint8Array) => {
    writeFileSync(files.flag, bytes);
    return readHoldRequests(files).map(({ by, reason, forMs }) => [by, reason, forMs]);
  };
  expect(reason("")).toEqual([["file", "", null]]);
  expect(reason("stock-taking\nuntil Monday\n")).toEqual([["file", "stock-taking", null]]);
  expect(reason(`\u001b[31mred\u202e ${"x".repeat(2000)}`)[0]?.[1]).toMatch(/^\[31mred  x{100,115}$/);
  expect(reason(new Uint8Array([0xff, 0xfe, 0x41]))).toEqual([["file", "A", null]]);
  rmSync(files.flag);
  mkdirSync(files.flag);
  expect(readHoldRequests(files)).toEqual([{ by: "file", id: "file", reason: "", forMs: null }]);
});

it("an unreadable request holds the site", () => {
  const files = filesOf();
  for (const text of ["", "{", '{"id":"00000000","by":"hub","reason":"","forMs":1}', '{"forMs":-1}']) {
    writeFileSync(files.request, text);
    expect(readHoldRequests(files)).toEqual([
      { by: "file", id: "unreadable", reason: `${files.request} cannot be read`, forMs: null },
    ]);
  }
});

it("reports a folder that it cannot write", () => {
  const files = holdFiles({ dataDir: "/nowhere/at/all" });
  expect(thrownCode(() => writeHoldRequest(files, { by: "command", reason: "", forMs: null }))).toBe("storage");
});
