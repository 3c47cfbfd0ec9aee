import dns from "node:dns";
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, Socket } from "node:net";
import * as tls from "node:tls";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { messageOf } from "../../../shared/errors.ts";
import { connectThrough } from "../../../shared/http/connect.ts";
import { explainFailure } from "../../../shared/http/explain-failure.ts";
import { firstToConnect } from "../../../shared/http/first-to-connect.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { freePort } from "../../support/free-port.ts";
import { PATIENCE_MS, waitFor, waitUntil } from "../../support/wait.ts";

afterEach(() => void vi.restoreAllMocks());

const failureOf = (url: URL, silenceMs: number): Promise<unknown> =>
  connectThrough(null, url, { silenceMs }).catch((error) => error);

async function listening(server: Server): Promise<URL> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test("a connection that never opens is blamed on the network, not on TLS", async () => {
  vi.spyOn(Socket.prototype, "connect").mockReturnThis();
  const error = await failureOf(new URL("https://127.0.0.1"), 50);
  expect(String(error)).toContain("a firewall may drop the packets");
  expect(explainFailure(error, "127.0.0.1", "").fix).toContain("firewall");
});

test("a look-up without an answer is blamed on DNS", async () => {
  vi.spyOn(dns, "lookup").mockReturnValue();
  expect(String(await failureOf(new URL("https://hub.invalid"), 50))).toContain("no DNS server answers");
});

test("a server that accepts the connection and stays silent is blamed for the handshake", async () => {
  const url = await listening(createServer((socket) => socket.resume()));
  // On a busy machine, the time can be over before the connection is open.
  await waitFor(async () => expect(String(await failureOf(url, 200))).toContain("does not complete the TLS handshake"));
});

test("a failure at several addresses has a reason", async ({ skip }) => {
  skip(process.platform !== "linux", "only Linux has more loopback addresses than 127.0.0.1");
  const addresses = ["127.0.0.1", "127.0.0.2"].map((address) => ({ address, family: 4 }));
  vi.spyOn(dns, "lookup").mockImplementation((...args: unknown[]) =>
    (args[2] as (...result: unknown[]) => void)(null, addresses),
  );
  const url = new URL(`https://hub.invalid:${await freePort()}`);
  expect(messageOf(await failureOf(url, PATIENCE_MS))).toContain("ECONNREFUSED");
  expect(messageOf(new AggregateError([new Error("no route"), new Error("refused")]))).toBe("no route; refused");
});

test("a slow attempt goes on while later ones start and fail, and a loser is closed", async () => {
  const [slow, slower] = [Promise.withResolvers<{ socket: Socket }>(), Promise.withResolvers<{ socket: Socket }>()];
  const failing = vi.fn(() => Promise.reject(new Error("no route")));
  const race = firstToConnect([() => slow.promise, () => slower.promise, failing], {
    headStartMs: 1,
    signal: undefined,
    failure: ([first]) => first,
  });
  await waitFor(() => expect(failing).toHaveBeenCalled());
  const [winner, loser] = [new Socket(), new Socket()];
  slow.resolve({ socket: winner });
  slower.resolve({ socket: loser });
  expect((await race).socket).toBe(winner);
  await waitUntil(() => loser.destroyed);
  expect(winner.destroyed).toBe(false);
});

test.each(["TLSv1.2", "TLSv1.3"] as const)("%s resumes a session only with a verified server", async (maxVersion) => {
  const { ca, issue } = createAuthority();
  const serve = (host: string) =>
    listening(tls.createServer({ ...issue([host]), maxVersion }, (socket) => socket.on("error", () => {}).end("hi")));
  const options = { ca, resumption: {}, silenceMs: PATIENCE_MS };
  const isResumed = async (url: URL): Promise<boolean> => {
    const { socket } = await connectThrough(null, url, options);
    const result = (socket as tls.TLSSocket).isSessionReused();
    await once(socket.resume(), "close");
    return result;
  };
  const [misnamed, right] = [await serve("other.test"), await serve("127.0.0.1")];
  await expect(isResumed(misnamed)).rejects.toThrow("not trusted");
  await expect(isResumed(misnamed)).rejects.toThrow("not trusted");
  expect([await isResumed(right), await isResumed(right)]).toEqual([false, true]);
});
