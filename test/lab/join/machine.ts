/** This file plays a new machine that asks a hub to join, without an agent or a cluster. */

import { randomBytes } from "node:crypto";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";
import { generateAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { joinRequestFor, joinToken } from "../../../shared/crypto/join-secret.ts";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey, type PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import { type HttpClient, readBody } from "../../../shared/http/http-client.ts";
import { VERSION } from "../../../shared/version.ts";

export type Machine = Pick<JoinStatement, "reportKey" | "box" | "agent" | "hostname">;

export interface JoinAnswer {
  status: number;
  answer: Record<string, unknown>;
}

/** Holds the private keys of all new machines, by the line of the public key. */
const privateKeys = new Map<string, PrivateKey>();

export function newMachine(): Machine {
  const key = ed25519FromSeed(randomBytes(32));
  const reportKey = formatPublicKey(key.public);
  privateKeys.set(reportKey, key);
  return {
    reportKey,
    box: generateAgeIdentity().recipient,
    agent: VERSION,
    hostname: "localhost",
  };
}

/** `secret` is that of the machine's join file, if it has one. */
export async function askToJoin(
  client: HttpClient,
  hubUrl: string,
  statement: JoinStatement,
  secret: string | undefined,
): Promise<JoinAnswer> {
  const key = privateKeys.get(statement.reportKey);
  if (key === undefined) throw new Error("use a machine of `newMachine`");
  const response = await client.request({
    method: "POST",
    url: `${hubUrl}/join`,
    headers: {
      "content-type": "application/json",
      ...(secret !== undefined && { authorization: `Bearer ${joinToken(secret)}` }),
    },
    body: Buffer.from(JSON.stringify(joinRequestFor(statement, key, secret))),
    maxBytes: 1e7,
    expects: [401, 403],
  });
  const answer = JSON.parse(Buffer.from(await readBody(response)).toString()) as Record<string, unknown>;
  return { status: response.status, answer };
}
