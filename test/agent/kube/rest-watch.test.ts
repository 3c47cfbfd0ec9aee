import { afterEach, describe, expect, test } from "vitest";
import type { WatchEvent } from "../../../agent/kube/kube.ts";
import { waitUntil } from "../../support/wait.ts";
import { failure, json, type Script, type Scripted, scripted } from "./scripted-server.ts";

const open: Scripted[] = [];
afterEach(async () => {
  for (const each of open.splice(0)) await each.close();
});

async function on(script: Script, limits?: { timeoutMs: number; maxBodyBytes: number }): Promise<Scripted> {
  const started = await scripted(script, limits);
  open.push(started);
  return started;
}

const KIND = { apiVersion: "v1", kind: "ConfigMap" };

describe("watches", () => {
  const event = (type: string, object: unknown) => `${JSON.stringify({ type, object })}\n`;
  const named = (name: string) => ({ ...KIND, metadata: { name, namespace: "shop" }, data: { text: "ä€𝄞" } });
  const list = (names: string[], metadata: object = { resourceVersion: "9" }) => ({
    kind: "ConfigMapList",
    apiVersion: "v1",
    metadata,
    items: names.map(named),
  });

  async function watched(
    script: Script,
    resourceVersion?: string,
  ): Promise<{ events: WatchEvent[]; requests: string[] }> {
    const { kube, requests } = await on(script);
    const events: WatchEvent[] = [];
    const signal = new AbortController().signal;
    const from = resourceVersion === undefined ? {} : { resourceVersion };
    await kube.watch(KIND, { ...from, signal, onEvent: (event) => events.push(event) });
    return { events, requests };
  }

  test("events may be split between chunks, and a clean end resolves", async () => {
    const stream = Buffer.from(
      event("ADDED", named("a")) +
        event("MODIFIED", named("a")) +
        event("BOOKMARK", { metadata: { resourceVersion: "12" } }) +
        event("DELETED", named("a")),
    );
    for (const size of [1, 2, 3, 7, 64, stream.length]) {
      const { events } = await watched((_, response) => {
        response.writeHead(200, { "content-type": "application/json" }).socket?.setNoDelay(true);
        let at = 0;
        const next = () => {
          if (at >= stream.length) return response.end();
          response.write(stream.subarray(at, (at += size)), () => setImmediate(next));
          return response;
        };
        next();
      }, "9");
      expect(events).toEqual([
        { type: "added", object: named("a") },
        { type: "modified", object: named("a") },
        { type: "bookmark", resourceVersion: "12" },
        { type: "deleted", object: named("a") },
      ]);
    }
  });

  /**
   * Any API server of Kubernetes, of any release: what these tests ask of `sendInitialEvents` is
   * that it is not used.
   */
  const listing =
    (pages: object[], then: Script): Script =>
    (request, response, body) => {
      const url = new URL(request.url ?? "", "http://server");
      if (url.searchParams.has("watch")) return then(request, response, body);
      json(response, 200, pages[Number(url.searchParams.get("continue") ?? 0)]);
    };

  test("without a resource version, all pages are listed and the watch starts from the first one", async () => {
    const pages = [
      list(["a", "b"], { resourceVersion: "9", continue: "1" }),
      list([], { resourceVersion: "10", continue: "2" }),
      list(["c"], { resourceVersion: "11" }),
    ];
    const { events, requests } = await watched(
      listing(pages, (_, response) => response.writeHead(200).end(event("DELETED", named("a")))),
    );
    expect(events).toEqual([
      ...["a", "b", "c"].map((name) => ({ type: "added", object: named(name) })),
      { type: "synced", resourceVersion: "9" },
      { type: "deleted", object: named("a") },
    ]);
    expect(requests.map((each) => each.replace(/&(allow|timeout)[^&]*/g, ""))).toEqual([
      "GET /api/v1/configmaps?limit=100",
      "GET /api/v1/configmaps?limit=100&continue=1",
      "GET /api/v1/configmaps?limit=100&continue=2",
      "GET /api/v1/configmaps?watch=true&resourceVersion=9",
    ]);
  });

  test("with a resource version, the watch starts there without a list", async () => {
    const { events, requests } = await watched((_, response) => response.writeHead(200).end(), "5");
    expect(events).toEqual([]);
    expect(requests).toEqual([expect.stringMatching(/watch=true.*&resourceVersion=5$/)]);
  });

  test("a list without a resource version is followed by a watch from now", async () => {
    const { events, requests } = await watched(
      listing([list(["a"], {})], (_, response) => response.writeHead(200).end(event("ADDED", named("a")))),
    );
    expect(events.map(({ type }) => type)).toEqual(["added", "synced", "added"]);
    expect(events[1]).toEqual({ type: "synced", resourceVersion: "" });
    expect(requests[1]).toMatch(/&resourceVersion=$/);
  });

  test("a list is `expired` where the server has forgotten the next page", async () => {
    const pages = [list(["a"], { resourceVersion: "9", continue: "1" })];
    const script: Script = (request, response) =>
      request.url?.includes("continue")
        ? json(response, 410, { kind: "Status", code: 410, reason: "Expired" })
        : json(response, 200, pages[0]);
    expect((await failure(watched(script))).errorClass).toBe("expired");
  });

  test("an abort during the list stops events and requests", async () => {
    const { kube, requests } = await on(
      listing([list(["a", "b"], { resourceVersion: "9", continue: "1" })], () => undefined),
    );
    const stop = new AbortController();
    const events: WatchEvent[] = [];
    await kube.watch(KIND, {
      signal: stop.signal,
      onEvent: (each) => {
        events.push(each);
        stop.abort();
      },
    });
    expect([events.length, requests.length]).toEqual([1, 1]);
  });

  test.each([
    ["in the stream", 200, event("ERROR", { kind: "Status", code: 410, reason: "Expired" })],
    ["as the answer", 410, JSON.stringify({ kind: "Status", code: 410, reason: "Expired" })],
  ])("a 410 %s is `expired`", async (_, status, body) => {
    const error = await failure(
      watched(
        (_request, response) => response.writeHead(status, { "content-type": "application/json" }).end(body),
        "5",
      ),
    );
    expect(error).toMatchObject({ errorClass: "expired", status: 410 });
  });

  test.each([
    ["no JSON", "{not json}\n"],
    ["half an event", '{"type":"ADDED","obj'],
    ["an object without a name", event("ADDED", { kind: "ConfigMap" })],
  ])("%s is a `server` error", async (_, body) => {
    const error = await failure(watched((_request, response) => response.writeHead(200).end(body), "5"));
    expect(error.errorClass).toBe("server");
  });

  test("a line that is too long is a `server` error", async () => {
    let bytes = 0;
    const error = await failure(
      watched((_, response) => {
        const more = () => {
          while (!response.destroyed) {
            bytes += 1 << 20;
            if (!response.write(Buffer.alloc(1 << 20, "x"))) break;
          }
        };
        response.writeHead(200).on("drain", more);
        more();
      }, "5"),
    );
    expect(error.errorClass).toBe("server");
    expect(bytes).toBeLessThan(64 << 20);
  });

  test("a broken connection is `unreachable`, after the events before it", async () => {
    const events: WatchEvent[] = [];
    const { kube } = await on((request, response) => {
      response.writeHead(200).write(event("ADDED", named("a")));
      void waitUntil(() => events.length > 0).then(() => request.socket.resetAndDestroy());
    });
    const signal = new AbortController().signal;
    const error = await failure(
      kube.watch(KIND, { resourceVersion: "5", signal, onEvent: (event) => events.push(event) }),
    );
    expect(error.errorClass).toBe("unreachable");
    expect(events).toHaveLength(1);
  });

  test("an abort ends the watch at once, without further events", async () => {
    const { kube } = await on((_, response) => {
      response.writeHead(200).write(event("ADDED", named("a")) + event("ADDED", named("b")));
    });
    const stop = new AbortController();
    const events: WatchEvent[] = [];
    await kube.watch(KIND, {
      resourceVersion: "5",
      signal: stop.signal,
      onEvent: (each) => {
        events.push(each);
        stop.abort();
      },
    });
    expect(events).toHaveLength(1);
    await kube.watch(KIND, { resourceVersion: "5", signal: stop.signal, onEvent: () => events.push() });
    expect(events).toHaveLength(1);
  });

  test("an error of the event handler is thrown unchanged", async () => {
    const { kube } = await on((_, response) => {
      response.writeHead(200).write(event("ADDED", named("a")));
    });
    const thrown = new Error("the listener's");
    const onEvent = () => {
      throw thrown;
    };
    const { signal } = new AbortController();
    await expect(kube.watch(KIND, { resourceVersion: "5", signal, onEvent })).rejects.toBe(thrown);
  });
});
