import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { onTestFinished } from "vitest";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";
import { toRelay } from "../../../shared/contract/messages/relayed-documents.ts";
import { joinToken, openJoinRequest } from "../../../shared/crypto/join-secret.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { signedRoot, signedSite } from "../../support/fleet.ts";

export const SECRET = "s".repeat(43);
export const ROOT = signedRoot();
export const ROOT_DIGEST = sha256Hex(ROOT.body);

export interface Reply {
  status: number;
  headers?: Record<string, string>;
  body: string;
}

/** A hub that answers `POST /join` as the test says. */
export interface JoinHub {
  url: string;
  /** PEM of its authority. */
  ca: string;
  /** What the machines said, with a valid token and MAC. */
  asked: JoinStatement[];
  reply: (statement: JoinStatement) => Reply;
}

const authority = createAuthority("Shops CA");

export async function startJoinHub(reply: JoinHub["reply"] = () => WAITING): Promise<JoinHub> {
  const hub: JoinHub = { url: "", ca: authority.ca, asked: [], reply };
  const server = createServer(authority.issue(["127.0.0.1"]), async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    if (request.headers.authorization !== `Bearer ${joinToken(SECRET)}`) throw new Error("no token");
    const statement = openJoinRequest(JSON.parse(Buffer.concat(chunks).toString()), SECRET);
    hub.asked.push(statement);
    const { status, headers, body } = hub.reply(statement);
    response.writeHead(status, { "content-length": Buffer.byteLength(body), ...headers }).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  hub.url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return hub;
}

export const WAITING: Reply = { status: 200, body: JSON.stringify({ state: "waiting" }) };

/** As the operator signs it, with `changes`. */
export function accepted({ reportKey, box }: JoinStatement, changes: Partial<SiteRecord> = {}): Reply {
  const record = signedSite({ id: "s-7", reportKeys: [reportKey], box, ...changes });
  const trust = { roots: [toRelay(ROOT)], record: toRelay(record) };
  return { status: 200, body: JSON.stringify({ state: "accepted", trust }) };
}
