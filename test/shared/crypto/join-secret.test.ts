import { expect, test } from "vitest";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";
import {
  joinRequestFor,
  joinToken,
  joinTokenHash,
  openJoinRequest,
  parseStatement,
} from "../../../shared/crypto/join-secret.ts";
import { keys, line } from "../../support/fleet.ts";
import { thrownCode } from "../../support/thrown.ts";

const secret = Buffer.alloc(32, 7).toString("base64url");
const statement: JoinStatement = {
  fleet: "shops",
  batch: "stores-7",
  root: "0".repeat(64),
  reportKey: line(keys.report),
  box: `age1${"q".repeat(58)}`,
  agent: "0.2.0",
  hostname: "till-1",
  serial: "PF-1",
};

test("an operator with the secret reads the statement of a new site", () => {
  expect(openJoinRequest(joinRequestFor(statement, keys.report, secret), secret)).toEqual(statement);
});

test("a hub cannot replace a key, because it never has the key that authenticates the statement", () => {
  const request = joinRequestFor(statement, keys.report, secret);
  const other = joinRequestFor({ ...statement, reportKey: line(keys.stranger) }, keys.stranger);
  const exchanged = { ...other, mac: request.mac };
  expect(thrownCode(() => openJoinRequest(exchanged, secret))).toBe("signature");
  const byToken = joinRequestFor(statement, keys.report, joinToken(secret));
  expect(thrownCode(() => openJoinRequest(byToken, secret))).toBe("signature");
});

test("a machine cannot name the report key of another one", () => {
  expect(parseStatement(joinRequestFor(statement, keys.report))).toEqual(statement);
  expect(thrownCode(() => parseStatement(joinRequestFor(statement, keys.stranger)))).toBe("signature");
});

test("the hub knows a token by its hash", () => {
  expect(joinTokenHash(joinToken(secret))).toMatch(/^[0-9a-f]{64}$/);
  expect(joinToken(secret)).not.toContain(secret);
});
