import { createHmac, hkdfSync, sign, timingSafeEqual, verify } from "node:crypto";
import { canonicalJson, parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import { validate } from "../contract/documents/validate.ts";
import { type JoinRequest, type JoinStatement, joinStatement, STATEMENT_MAX_BYTES } from "../contract/messages/join.ts";
import { AppError } from "../errors.ts";
import { sha256Hex } from "./sha256.ts";
import { parseWireKey } from "./signed-message.ts";
import type { PrivateKey } from "./ssh-public-key.ts";
import { signedData } from "./sshsig.ts";

/**
 * Two keys are derived from the secret in a join file. The first is this token: the site sends it
 * to the hub, which stores only its hash. With the second key, the site authenticates its public
 * keys to the operator. The hub never gets the second key, so it cannot replace a site's keys.
 */
export function joinToken(secret: string): string {
  return derive(secret, "skerry-join-hub@v1").toString("base64url");
}

/** The hub stores this hash instead of the token. */
export function joinTokenHash(token: string): string {
  return sha256Hex(Buffer.from(token));
}

/**
 * Signs a join request. `key` is the private key for the statement's `reportKey`. `secret` comes
 * from the join file, if the site has one.
 */
export function joinRequestFor(statement: JoinStatement, key: PrivateKey, secret?: string): JoinRequest {
  const text = canonicalJson(statement);
  const signature = sign(null, signedBytes(text), key.keyObject).toString("base64url");
  return { statement: text, signature, ...(secret !== undefined && { mac: macOf(text, secret) }) };
}

/**
 * Throws `signature` if the request was not made with this secret. Also throws the errors of
 * `parseStatement`.
 */
export function openJoinRequest(request: JoinRequest, secret: string): JoinStatement {
  const [expected, given] = [Buffer.from(macOf(request.statement, secret)), Buffer.from(request.mac ?? "")];
  if (expected.length === given.length && timingSafeEqual(expected, given)) return parseStatement(request);
  throw new AppError("signature", "the join request was not made with the secret of this batch", {
    fix: "someone between the site and you changed it: do not accept the site, and create a new batch",
  });
}

/**
 * Proves only that the sender has the private report key. Nothing else in the statement is
 * verified. Throws `malformed`, `schema`, `too-large` or `signature`.
 */
export function parseStatement({ statement: text, signature }: JoinRequest): JoinStatement {
  const where = "join request";
  const statement = validate(joinStatement, parseCanonicalJson(Buffer.from(text), where, STATEMENT_MAX_BYTES), where);
  const { keyObject } = parseWireKey(statement.reportKey);
  if (verify(null, signedBytes(text), keyObject, Buffer.from(signature, "base64url"))) return statement;
  throw new AppError("signature", "the join request is not signed with the report key that it names", { where });
}

function signedBytes(statement: string): Uint8Array {
  return signedData("skerry-join@v1", "sha512", Buffer.from(statement));
}

function macOf(statement: string, secret: string): string {
  return createHmac("sha256", derive(secret, "skerry-join-box@v1")).update(statement).digest("hex");
}

function derive(secret: string, purpose: string): Buffer {
  return Buffer.from(hkdfSync("sha256", Buffer.from(secret, "base64url"), "", purpose, 32));
}
