import { expect, it } from "vitest";
import { decodeText } from "../../../shared/files/decode-text.ts";
import { thrownBy } from "../../support/thrown.ts";

const TEXT = "id: s-1\nname: Größe\n";
const utf16 = Buffer.from(`\ufeff${TEXT}`, "utf16le");

it.each([
  ["UTF-8", Buffer.from(TEXT)],
  ["UTF-8 with its mark", Buffer.from(`\ufeff${TEXT}`)],
  ["lines of Windows", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
  ["UTF-16, as Windows PowerShell writes it", utf16],
  ["UTF-16 of the other byte order", Buffer.from(utf16).swap16()],
])("reads %s", (_title, bytes) => {
  expect(decodeText(bytes, "site.yaml")).toBe(TEXT);
});

it.each([
  ["windows-1252", Buffer.from(TEXT, "latin1"), "site.yaml:2"],
  ["UTF-16 without its mark", utf16.subarray(2), "site.yaml:1"],
  ["a cut UTF-16", utf16.subarray(0, -1), "site.yaml:2"],
])("refuses %s with file and line", (_title, bytes, where) => {
  expect(thrownBy(() => decodeText(bytes, "site.yaml"))).toMatchObject({
    code: "malformed",
    message: "the file is not UTF-8",
    where,
  });
});
