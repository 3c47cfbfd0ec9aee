import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { readCredentials } from "../../../shared/http/credential-files.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { thrownBy } from "../../support/thrown.ts";

function fileWith(name: string, text: string): string {
  const file = temporaryFile(name);
  writeFileSync(file, text);
  return file;
}

it("reads a password without its line end, a trimmed token, and a CA as it is", () => {
  const passwordFile = fileWith("password", " two words \n");
  expect(readCredentials({ user: "site", passwordFile })).toEqual({
    auth: { basic: { user: "site", password: " two words " } },
  });
  expect(readCredentials({ tokenFile: fileWith("token", "abc\n") })).toEqual({ auth: { bearer: "abc" } });
  expect(readCredentials({ caFile: fileWith("ca.pem", "PEM\n") })).toEqual({ ca: "PEM\n" });
  expect(readCredentials({})).toEqual({});
});

it("names a file that cannot be read", () => {
  expect(thrownBy(() => readCredentials({ tokenFile: "/nowhere/token" }))).toMatchObject({
    code: "config",
    where: "/nowhere/token",
  });
});

it("gives the system's reason if the file exists", () => {
  expect(() => readCredentials({ tokenFile: import.meta.dirname })).toThrow("illegal operation on a directory");
});
