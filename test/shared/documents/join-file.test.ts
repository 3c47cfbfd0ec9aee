import { expect, test } from "vitest";
import { type JoinFile, joinFile } from "../../../shared/contract/documents/join-file.ts";
import { validationIssues } from "../../../shared/contract/documents/validate.ts";
import { joinAnswer } from "../../../shared/contract/messages/join.ts";

const file: JoinFile = {
  kind: "Join/v1",
  fleet: "shops",
  batch: "stores-7",
  root: { digest: "0".repeat(64) },
  hub: { url: "https://hub.example.com" },
  secret: Buffer.alloc(32, 7).toString("base64url"),
  until: "2027-01-31T12:00:00Z",
  bundles: ["pos"],
  agent: { sources: [{ git: "https://git.example.com/fleet.git" }] },
};

test("a join file names the fleet, the hub and the secret of its batch", () => {
  expect(joinFile.parse(file)).toEqual(file);
});

test.each([
  ["/secret", { secret: "guess" }],
  ["/hub/url", { hub: { url: "http://hub.example.com" } }],
  ["/bundles", { bundles: [] }],
])("refuses a wrong %s", (path, change) => {
  const { error } = joinFile.safeParse({ ...file, ...change });
  expect(validationIssues(error?.issues ?? []).map((issue) => issue.path)).toEqual([path]);
});

test("an accepted site gets its record and the roots", () => {
  const trust = { roots: [], record: { body: "{}", signatures: { site: "signature" } } };
  expect(joinAnswer.parse({ state: "accepted", trust })).toEqual({ state: "accepted", trust });
  expect(joinAnswer.safeParse({ state: "accepted" }).success).toBe(false);
});
