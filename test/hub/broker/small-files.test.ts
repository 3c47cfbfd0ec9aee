import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import type { ConnectionProofs } from "../../../hub/broker/bus.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { readSmallFile } from "../../../hub/features/mirror/small-file.ts";
import { type FileRequest, SMALL_FILE_MAX_BYTES } from "../../../shared/contract/messages/mirror-file.ts";
import { fileId } from "../../../shared/source/mirror-layout.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitUntil } from "../../support/wait.ts";
import { connectPacket, PUBACK, publishPacket, raw, subscribePacket } from "./raw.ts";

const SITE = "skerry/1/harbour/pos-1";
const INDEX = { path: "index.zst" };
/** The bytes of docs/develop/protocol.md. */
const [CONTENT, UNCHANGED, MISSING, USE_HTTPS] = ["\x00", "\x01", "\x02", "\x03"];

const proofs: ConnectionProofs = {
  passwordProblem: () => null,
  question: (_site, id) => ({ topic: `${SITE}/down/identify`, frame: Buffer.from(id) }),
  readAnswer: (_site, _id, { topic }) => (topic === `${SITE}/up/answer` ? { proxy: null } : null),
};

const undo = new Undo();
afterEach(() => undo.all());

async function connectedSite({ hasTls = true, isProved = true } = {}) {
  const dir = mkdtempSync(join(tmpdir(), "skerry-small-files-"));
  undo.add(() => rmSync(dir, { recursive: true }));
  const folder = join(dir, "mirror");
  mkdirSync(join(folder, "folder.zst"), { recursive: true });
  writeFileSync(join(dir, "outside.zst"), "secret");
  writeFileSync(join(folder, "index.zst"), "the index");
  writeFileSync(join(folder, "large.zst"), Buffer.alloc(SMALL_FILE_MAX_BYTES + 1));
  const state = { isKnown: true };
  const readFile = (request: FileRequest) => readSmallFile(folder, request);
  const broker = await embeddedBroker(
    { host: "", port: null, fleet: "harbour", isKnownSite: () => state.isKnown, proofs, readFile, log: quiet },
    { onMessage: async () => {}, onViolation: () => {} },
  );
  undo.add(() => broker.close());
  const server = createServer((socket) => broker.accept(socket, "a test", hasTls));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  undo.add(() => void server.close());
  const accepted = once(server, "connection");
  const client = await raw(`mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`);
  client.send(connectPacket("pos-1", { password: "valid" }), subscribePacket(`${SITE}/down/#`));
  await waitUntil(() => client.bytes().includes("identify-"));
  if (isProved) client.send(publishPacket(`${SITE}/up/answer`, "proof", { qos: 0 }));
  const packet = (request: unknown) => publishPacket(`${SITE}/up/file`, JSON.stringify(request), { qos: 0 });
  const ask = async (request: unknown) => {
    client.send(packet(request));
    await waitUntil(() => client.bytes().includes("/down/file"));
    return client.bytes().toString().split("/down/file")[1];
  };
  const [hubSocket] = (await accepted) as [Socket];
  return { client, hubSocket, state, packet, ask };
}

test.each([
  [INDEX, `${CONTENT}the index`],
  [{ ...INDEX, has: fileId(Buffer.from("an older index")) }, `${CONTENT}the index`],
  [{ ...INDEX, has: fileId(Buffer.from("the index")) }, UNCHANGED],
  [{ path: "bundles/pos/1.0.0+7/all.zst" }, MISSING],
  [{ path: "large.zst" }, USE_HTTPS],
  [{ path: "folder.zst" }, USE_HTTPS],
  [{ path: "../outside.zst" }, USE_HTTPS],
  [{ path: "folder.zst/../../outside.zst" }, USE_HTTPS],
  ["no request", USE_HTTPS],
])("the answer to %j", async (request, answer) => {
  expect(await (await connectedSite()).ask(request)).toBe(answer);
});

test.each([{ hasTls: false }, { isProved: false }])("a connection with %j gets no file", async (connection) => {
  expect(await (await connectedSite(connection)).ask(INDEX)).toBe(USE_HTTPS);
});

test("the acknowledgement of a request and the file are sent in one write", async () => {
  const { client, hubSocket } = await connectedSite();
  const write = vi.spyOn(hubSocket, "write");
  client.send(publishPacket(`${SITE}/up/file`, JSON.stringify(INDEX), { id: 7 }));
  await waitUntil(() => client.bytes().includes("the index"));
  const written = write.mock.calls.map(([chunk]) => Buffer.from(chunk)).find((chunk) => chunk.includes("the index"));
  expect(written?.includes(Buffer.of(PUBACK, 2, 0, 7))).toBe(true);
});

test("a site that is retired while it is connected gets no more files", async () => {
  const { client, state, packet, ask } = await connectedSite();
  await ask({ path: "other.zst" });
  state.isKnown = false;
  client.send(packet(INDEX));
  await client.closed;
  expect(client.bytes().includes("the index")).toBe(false);
});

test("a site that does not wait for its files loses its connection", async () => {
  const { client, packet } = await connectedSite();
  client.send(...Array.from({ length: 100 }, () => packet(INDEX)));
  await client.closed;
  expect(client.bytes().toString().split("the index").length).toBeLessThan(50);
});
