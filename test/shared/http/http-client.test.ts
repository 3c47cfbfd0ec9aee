import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import { gzipSync } from "node:zlib";
import { afterEach, expect, test } from "vitest";
import { HttpClient, type HttpClientOptions, readBody } from "../../../shared/http/http-client.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { startProxy } from "../../lab/git/proxy.ts";
import { freePort } from "../../support/free-port.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanups.splice(0)) await cleanUp();
});

const authority = createAuthority();
const unused = await freePort();
const serve = async (listener: RequestListener, secure = false) => {
  const server: Server = secure ? createSecureServer(authority.issue(["127.0.0.1"]), listener) : createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  cleanups.push(() => server.close().closeAllConnections());
  return `http${secure ? "s" : ""}://127.0.0.1:${(server.address() as AddressInfo).port}`;
};
const open = (url: string, options: Partial<HttpClientOptions> = {}) => {
  const host = new HttpClient({ url, idleTimeoutMs: PATIENCE_MS, ...options });
  cleanups.push(() => host.close());
  return host;
};
const get = async (url: string, options: Partial<HttpClientOptions> = {}, maxBytes = 1_000_000) => {
  const answer = await open(url, options).request({ url: `${url}/x`, maxBytes });
  return { status: answer.status, text: Buffer.from(await readBody(answer)).toString() };
};
/** Sends exactly these bytes. */
const raw = (bytes: string, then: "end" | "stay" = "end") =>
  serve((request) => {
    request.socket.write(bytes);
    if (then === "end") request.socket.end();
  });

test("a slow reader gets the bytes that came before the connection broke", async () => {
  const closed = Promise.withResolvers<void>();
  const url = await serve(({ socket }) => {
    socket.on("close", closed.resolve).end("HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\nthe first bytes");
  });
  const { body } = await open(url).request({ url, maxBytes: 99 });
  await closed.promise;
  let text = "";
  const read = async () => {
    for await (const chunk of body) text += Buffer.from(chunk).toString();
  };
  await expect(read()).rejects.toMatchObject({ code: "unreachable" });
  expect(text).toBe("the first bytes");
});

test("headers are sent as given, and statuses returned", async () => {
  const url = await serve((request, response) => {
    response.writeHead(request.headers["if-none-match"] === '"a"' ? 304 : 206, { "content-range": "bytes 0-1/9" });
    response.end(request.headers.range);
  });
  const host = open(url);
  const some = await host.request({ url, headers: { range: "bytes=0-1" }, maxBytes: 100 });
  expect([some.status, some.headers["content-range"]]).toEqual([206, "bytes 0-1/9"]);
  expect(Buffer.from(await readBody(some)).toString()).toBe("bytes=0-1");
  const none = await host.request({ url, headers: { "if-none-match": '"a"' }, maxBytes: 100 });
  expect([none.status, (await readBody(none)).length]).toEqual([304, 0]);
});

test("requests share one connection, which is opened again after the server closed it", async () => {
  const sockets = new Set<Socket>();
  const url = await serve((request, response) => {
    sockets.add(request.socket);
    response.end("ok");
  });
  const host = open(url);
  const ask = async () => readBody(await host.request({ url, maxBytes: 10 }));
  await ask();
  await ask();
  expect(sockets.size).toBe(1);
  for (const socket of sockets) socket.resetAndDestroy();
  await ask();
  expect(sockets.size).toBe(2);
});

test.each([
  ["a declared length", "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf", "unreachable"],
  ["chunks", "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n4\r\nhalf\r\n", "unreachable"],
  ["no length", "HTTP/1.1 200 OK\r\n\r\nhalf", "malformed"],
  ["headers", "HTTP/1.1 200 OK\r\ncontent-le", "unreachable"],
  ["another protocol", "SSH-2.0-OpenSSH\r\n", "unreachable"],
])("an incomplete response is an error: %s", async (_what, bytes, code) => {
  await expect(get(await raw(bytes))).rejects.toMatchObject({ code });
});

test("gzip is unpacked, with a limit on the result", async () => {
  const packed = gzipSync(Buffer.alloc(2_000_000));
  let cut = packed.length;
  const url = await serve((_, response) => {
    response.writeHead(200, { "content-encoding": "gzip", "content-length": cut }).end(packed.subarray(0, cut));
  });
  expect((await get(url, {}, 2_000_000)).text).toHaveLength(2_000_000);
  await expect(get(url, {}, 1_999_999)).rejects.toMatchObject({ code: "too-large" });
  cut -= 9;
  await expect(get(url, {}, 2_000_000)).rejects.toMatchObject({ code: "malformed" });
});

test("a response above the limit is `too-large`", async () => {
  const url = await serve((_, response) => response.end("12345"));
  await expect(get(url, {}, 4)).rejects.toMatchObject({ code: "too-large" });
  expect((await get(url, {}, 5)).text).toBe("12345");
});

test.each([
  [301, "redirects are not followed"],
  [401, "access denied"],
  [403, "access denied"],
])("%d: %s", async (status, words) => {
  const url = await serve((_, response) =>
    response.writeHead(status, { location: `http://127.0.0.1:${unused}/` }).end(),
  );
  await expect(get(url)).rejects.toMatchObject({ code: "unreachable", message: expect.stringContaining(words) });
});

test("the server sends nothing, before or during its response", async () => {
  const silent = await raw("", "stay");
  // On a busy machine, the short timeout can end before the connection is made.
  await waitFor(() => expect(get(silent, { idleTimeoutMs: 60 })).rejects.toThrow("sends nothing for 0.06 s"));
  const half = await raw("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf", "stay");
  await waitFor(() => expect(get(half, { idleTimeoutMs: 60 })).rejects.toThrow("sends nothing for 0.06 s"));
});

test("a server that accepts the connection and says nothing about TLS", async () => {
  const server = createTcpServer(() => {});
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  cleanups.push(() => server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  // On a busy machine, the time can be over before the connection is open.
  await waitFor(() => expect(get(url, { pins: authority.ca, idleTimeoutMs: 60 })).rejects.toThrow("the TLS handshake"));
});

test("the server sends too slowly, in its headers or in its body", async () => {
  const trickling = async (before: string) =>
    serve((request) => {
      request.socket.write(before);
      const drip = setInterval(() => request.socket.write("x"), 20);
      request.socket.on("close", () => clearInterval(drip));
    });
  const minimumRate = { bytes: 100, withinMs: 100 };
  for (const before of ["HTTP/1.1 200 OK\r\ncontent-length: 9999\r\n\r\n", "HTTP/1.1 200 OK\r\nx-long: "]) {
    const failed = get(await trickling(before), { minimumRate });
    await expect(failed).rejects.toMatchObject({
      code: "unreachable",
      message: expect.stringContaining("less than 100"),
    });
  }
});

test("credentials only go to their own host", async () => {
  const seen: unknown[] = [];
  const note: RequestListener = (request, response) => {
    seen.push(request.headers.authorization);
    response.end("ok");
  };
  const [url, other] = [await serve(note), await serve(note)];
  const host = open(url, { authorization: "Bearer t" });
  await readBody(await host.request({ url, maxBytes: 9 }));
  expect(seen).toEqual(["Bearer t"]);
  await expect(host.request({ url: other, maxBytes: 9 })).rejects.toMatchObject({ code: "internal" });
  expect(seen).toHaveLength(1);
});

test("only the given authority can vouch for a server", async () => {
  const url = await serve((_, response) => response.end("ok"), true);
  expect((await get(url, { ca: authority.ca })).text).toBe("ok");
  for (const ca of [undefined, createAuthority("Another").ca]) {
    const failed = get(url, ca === undefined ? {} : { ca });
    await expect(failed).rejects.toMatchObject({ code: "unreachable", fix: expect.stringContaining("authority") });
  }
  const misnamed = open(url.replace("127.0.0.1", "localhost"), { ca: authority.ca });
  const response = misnamed.request({ url: url.replace("127.0.0.1", "localhost"), maxBytes: 9 });
  await expect(response).rejects.toThrow("not trusted");
});

test("through a proxy with a password: a tunnel for HTTPS, plain requests for HTTP", async () => {
  const answer: RequestListener = (request, response) => {
    response.end(String(request.headers["proxy-authorization"] ?? request.headers.authorization));
  };
  const [secure, plain] = [await serve(answer, true), await serve(answer)];
  const proxy = await startProxy("ann:pw");
  cleanups.push(proxy.stop);
  const env = (url: string) => ({ HTTPS_PROXY: url, HTTP_PROXY: url });
  const options = { ca: authority.ca, authorization: "Bearer t", proxy: env(proxy.url.replace("//", "//ann:pw@")) };
  expect((await get(secure, options)).text).toBe("Bearer t");
  expect((await get(plain, options)).text).toBe("Bearer t");
  expect(proxy.asked.map(({ what }) => what)).toEqual([`CONNECT ${new URL(secure).host}`, `GET ${plain}/x`]);
  expect(proxy.asked[0]?.headers).not.toContain("Bearer");
  for (const url of [secure, plain]) {
    const failed = get(url, { ca: authority.ca, proxy: env(proxy.url) });
    await expect(failed).rejects.toMatchObject({ code: "unreachable", message: expect.stringContaining("407") });
  }
});

test("a proxy that does not answer is `unreachable`", async () => {
  const mute = createTcpServer();
  await new Promise<void>((resolve) => mute.listen(0, "127.0.0.1", resolve));
  cleanups.push(() => mute.close());
  const silent = `http://127.0.0.1:${(mute.address() as AddressInfo).port}`;
  for (const url of ["https://a.invalid", "http://a.invalid"]) {
    const through = (proxy: string) => ({ proxy: { HTTPS_PROXY: proxy, HTTP_PROXY: proxy } });
    await waitFor(() =>
      expect(get(url, { ...through(silent), idleTimeoutMs: 60 })).rejects.toThrow("sends nothing for 0.06 s"),
    );
    await expect(get(url, through(`http://127.0.0.1:${unused}`))).rejects.toThrow("no connection");
  }
});

test("the pinned key counts, also through a proxy, and the server of another gets no request", async () => {
  let requests = 0;
  const url = await serve((_request, response) => {
    requests += 1;
    response.end("ok");
  }, true);
  const proxy = await startProxy();
  cleanups.push(() => proxy.stop());
  const others = createAuthority("Proxy Inc").ca;
  const proxies = [{}, { HTTPS_PROXY: proxy.url }];
  for (const env of proxies)
    expect(await get(url, { pins: authority.ca, proxy: env })).toEqual({ status: 200, text: "ok" });
  expect(requests).toBe(proxies.length);
  for (const pins of [others, ""]) {
    for (const env of proxies) {
      await expect(get(url, { pins, proxy: env })).rejects.toMatchObject({
        code: "signature",
        message: expect.stringMatching(/^the server's certificate is not trusted: .*issued by CN=/),
      });
    }
  }
  expect(requests).toBe(proxies.length);
});
