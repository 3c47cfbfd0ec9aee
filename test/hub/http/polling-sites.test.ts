import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { PollingSites } from "../../../hub/http/polling-sites.ts";
import {
  CHUNK_MAX_BYTES,
  encodeHead,
  HEAD_BYTES,
  type PollStep,
} from "../../../shared/contract/messages/polled-stream.ts";
import { FakeClock } from "../../support/clock.ts";
import { waitUntil } from "../../support/wait.ts";

const GONE = { status: 410 };
const OK = { status: 200 };

/** The test takes the broker's place. */
async function pollingHub() {
  const clock = new FakeClock(0);
  const streams: Duplex[] = [];
  const sites = new PollingSites(clock, (stream) => streams.push(stream));
  let arrived = 0;
  const server = createServer((incoming, response) => {
    sites.handle(incoming, response);
    incoming.once("end", () => (arrived += 1));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const post = async (step: PollStep, body: Buffer) => {
    const sent = request({ host: "127.0.0.1", port, method: "POST", path: `/mqtt/${step}` }).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return { status: response.statusCode, bytes: (await buffer(response)).subarray(HEAD_BYTES) };
  };
  const open = async () => {
    const token = (await post("open", Buffer.alloc(HEAD_BYTES))).bytes.toString("hex");
    const head = (offset: number): Buffer => encodeHead({ token, offset, waitSeconds: 1800 });
    return {
      stream: streams.at(-1) as Duplex,
      send: (offset: number, length: number) => post("send", Buffer.concat([head(offset), Buffer.alloc(length)])),
      receive: (offset: number) => post("receive", head(offset)),
    };
  };
  return { clock, streams, post, open, requestsArrive: (count: number) => waitUntil(() => arrived === count) };
}

test("requests that are malformed, too large, for no stream or out of order reach no broker", async () => {
  const { post, open } = await pollingHub();
  const { stream, send, receive } = await open();
  expect(await post("open", Buffer.alloc(3))).toMatchObject({ status: 400 });
  expect(await post("send", Buffer.alloc(HEAD_BYTES + 1))).toMatchObject(GONE);
  expect(await send(0, CHUNK_MAX_BYTES + 1)).toMatchObject({ status: 413 });
  expect([await send(0, 2048), await send(1, 10), await receive(1)]).toMatchObject([GONE, GONE, GONE]);
  expect(stream.readableLength).toBe(0);
});

test("a request is held as long as the site asks, and the stream ends a minute after its answer", async () => {
  const { clock, open, requestsArrive } = await pollingHub();
  const { stream, receive } = await open();
  const held = receive(0);
  await requestsArrive(2);
  clock.advance(1_859_000);
  expect([await held, stream.destroyed]).toEqual([{ ...OK, bytes: Buffer.alloc(0) }, false]);
  clock.advance(1_000);
  expect([await receive(0), stream.destroyed]).toMatchObject([GONE, true]);
});

test("neither side can send faster than the other reads", async () => {
  const { open, requestsArrive } = await pollingHub();
  const { stream, send, receive } = await open();
  stream.write(Buffer.alloc(2 * CHUNK_MAX_BYTES));
  expect([(await receive(0)).bytes.length, stream.writableNeedDrain]).toEqual([CHUNK_MAX_BYTES, true]);
  await receive(CHUNK_MAX_BYTES);
  expect(stream.writableNeedDrain).toBe(false);
  const held = send(0, CHUNK_MAX_BYTES);
  await requestsArrive(4);
  expect(await send(CHUNK_MAX_BYTES, 1)).toMatchObject(GONE);
  stream.resume();
  expect([await held, await send(CHUNK_MAX_BYTES, 1)]).toMatchObject([OK, OK]);
});

test("a site can fetch the last bytes of a stream that the broker has ended", async () => {
  const { stream, receive } = await (await pollingHub()).open();
  stream.write("no");
  stream.destroy();
  expect([await receive(0), await receive(2)]).toMatchObject([{ bytes: Buffer.from("no") }, GONE]);
});

test("at most 2,000 streams are open before their login, and they push out no site", async () => {
  const { open, streams } = await pollingHub();
  const site = await open();
  site.stream.write("accepted");
  await site.receive(4);
  await site.send(0, 10);
  for (let count = 0; count < 2_003; count += 1) await open();
  expect(streams.flatMap(({ destroyed }, index) => (destroyed ? index : []))).toEqual([1, 2, 3]);
});
