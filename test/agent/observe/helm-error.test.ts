import { expect, it } from "vitest";
import { errorInLog, errorOfRevision } from "../../../agent/observe/helm-error.ts";

it.each([
  ["Error: INSTALLATION FAILED: chart till not found", "chart till not found"],
  [
    'Error: UPGRADE FAILED: Secret "login" is invalid: data: Invalid value: "hunter2": too short',
    'Secret "login" is invalid: data: Invalid value: "...": too short',
  ],
  [
    'Error: cannot patch "till": Invalid value: {"env":[{"value":"hunter2"}]}: is immutable',
    'cannot patch "till": Invalid value: {...}: is immutable',
  ],
  [
    'Error: Get "https://ada:hunter2@charts.example.com/till.tgz": timeout',
    'Get "https://charts.example.com/till.tgz": timeout',
  ],
  ["+ exit 1", null],
])("quotes %s without what may be secret", (line, quoted) => {
  expect(errorInLog(["+ helm upgrade", line])).toBe(quoted);
});

it("a damaged release has no error", () => {
  const secret = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "a" },
    data: { release: btoa(btoa("no gzip")) },
  };
  expect(errorOfRevision(secret)).toBeNull();
});
