import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { PATIENCE_MS } from "../../support/wait.ts";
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
const REF = { ...KIND, namespace: "shop", name: "till" };
const OBJECT = { ...KIND, metadata: { name: "till", namespace: "shop" }, data: { a: "1" } };
const APPLY = { manager: "skerry", force: true, dryRun: false };
const NOT_FOUND = { kind: "Status", code: 404, reason: "NotFound", details: { name: "till", kind: "configmaps" } };

describe("requests", () => {
  test("an apply sends manager, force and dry run, and returns warnings", async () => {
    const warnings = ['299 - "unknown field \\"spec.a\\", b"', '299 - "größer"'];
    const { kube, requests } = await on((request, response, body) => {
      expect(request.headers["content-type"]).toBe("application/apply-patch+yaml");
      response.setHeader(
        "warning",
        warnings.map((each) => Buffer.from(each).toString("latin1")),
      );
      json(response, 200, JSON.parse(body));
    });
    const applied = await kube.apply(OBJECT, { ...APPLY, dryRun: true });
    expect(applied).toEqual({ object: OBJECT, created: false, warnings: ['unknown field "spec.a", b', "größer"] });
    expect(requests).toEqual([
      "PATCH /api/v1/namespaces/shop/configmaps/till?fieldManager=skerry&force=true&dryRun=All",
    ]);
  });

  test("a delete sends its options only in the body", async () => {
    let sent = "";
    const { kube, requests } = await on((_, response, body) => {
      sent = body;
      json(response, 200, { kind: "Status", status: "Success" });
    });
    expect(await kube.remove(REF, { uid: "u1", propagation: "Foreground" })).toBe("gone");
    expect(requests).toEqual(["DELETE /api/v1/namespaces/shop/configmaps/till"]);
    expect(JSON.parse(sent)).toMatchObject({ propagationPolicy: "Foreground", preconditions: { uid: "u1" } });
    expect(JSON.parse(sent)).not.toHaveProperty("dryRun");
  });

  test.each([
    ["a finalizer", { deletionTimestamp: "t", finalizers: ["x"], deletionGracePeriodSeconds: 0 }, "deleting"],
    ["a grace period", { deletionTimestamp: "t", deletionGracePeriodSeconds: 30 }, "deleting"],
    ["neither", { deletionTimestamp: "t", deletionGracePeriodSeconds: 0 }, "gone"],
    ["no deletion timestamp", {}, "gone"],
  ])("a deleted object with %s", async (_, metadata, expected) => {
    const { kube } = await on((_request, response) => {
      json(response, 200, { ...OBJECT, metadata: { ...OBJECT.metadata, ...metadata } });
    });
    expect(await kube.remove(REF, { uid: "u1", propagation: "Background" })).toBe(expected);
  });

  test("a name that would change the path is refused without a request", async () => {
    const { kube, requests } = await on((_, response) => json(response, 200, OBJECT));
    for (const name of ["", ".", "..", "a/b", "a%2fb"]) {
      const error = await failure(kube.remove({ ...REF, name }, { uid: "u1", propagation: "Background" }));
      expect(error.errorClass).toBe("manifest");
    }
    expect((await failure(kube.get({ ...REF, namespace: "" }))).errorClass).toBe("manifest");
    expect((await failure(kube.get({ ...REF, kind: "Namespace" }))).errorClass).toBe("manifest");
    expect(requests).toEqual([]);
  });

  test("names are escaped", async () => {
    const { kube, requests } = await on((_, response) => json(response, 200, OBJECT));
    await kube.get({ ...REF, name: "system:a?b c" });
    expect(requests).toEqual(["GET /api/v1/namespaces/shop/configmaps/system%3Aa%3Fb%20c"]);
  });

  test("a missing object is null, but a 404 in plain text is an error", async () => {
    let status: unknown = NOT_FOUND;
    const { kube } = await on((_, response) => {
      if (status === null) response.writeHead(404, { "content-type": "text/plain" }).end("404 page not found\n");
      else json(response, 404, status);
    });
    expect(await kube.get(REF)).toBeNull();
    expect(await kube.get({ ...REF, kind: "Unheard" })).toBeNull();
    expect(await kube.remove(REF, { uid: "u1", propagation: "Background" })).toBe("gone");
    status = null;
    expect((await failure(kube.get(REF))).errorClass).toBe("wait");
    expect((await failure(kube.remove(REF, { uid: "u1", propagation: "Background" }))).errorClass).toBe("wait");
    expect((await failure(kube.apply(OBJECT, APPLY))).errorClass).toBe("wait");
  });

  test("only a 404 in plain text causes a new discovery, not a missing object", async () => {
    let plain = false;
    const { kube, lookups } = await on((_, response) => {
      if (plain) response.writeHead(404, { "content-type": "text/plain" }).end("404 page not found\n");
      else json(response, 404, NOT_FOUND);
    });
    for (let n = 0; n < 5; n += 1) await kube.get(REF);
    expect(lookups()).toBe(1);
    plain = true;
    await failure(kube.get(REF));
    await failure(kube.get(REF));
    expect(lookups()).toBe(2);
  });

  test("closing aborts all requests, and no further one is sent", async () => {
    const { kube, requests, transport } = await on(() => transport.close());
    const under = await Promise.all(Array.from({ length: 12 }, () => failure(kube.get(REF))));
    expect(under.every(({ errorClass }) => errorClass === "unreachable")).toBe(true);
    expect(requests.length).toBeLessThanOrEqual(8);
    expect((await failure(kube.get(REF))).errorClass).toBe("unreachable");
  });

  test("an unexpected answer is a `server` error", async () => {
    const { kube } = await on((_, response) => {
      response.writeHead(200, { "content-type": "application/json" }).end('{"kind": "Conf');
    });
    expect((await failure(kube.get(REF))).errorClass).toBe("server");
    expect((await failure(kube.apply(OBJECT, APPLY))).errorClass).toBe("server");
    expect((await failure(kube.list(KIND, {}))).errorClass).toBe("server");
    expect((await failure(kube.remove(REF, { uid: "u1", propagation: "Background" }))).errorClass).toBe("server");
  });

  test("a redirect is not followed", async () => {
    const { kube, requests } = await on((_, response) => response.writeHead(302, { location: "/elsewhere" }).end());
    expect(await failure(kube.get(REF))).toMatchObject({ errorClass: "server", status: 302 });
    expect(requests).toHaveLength(1);
  });

  test("a 429 in plain text has a Retry-After", async () => {
    const { kube } = await on((_, response) => {
      response.writeHead(429, { "content-type": "text/plain", "retry-after": "3" }).end("Too many requests");
    });
    expect(await failure(kube.apply(OBJECT, APPLY))).toMatchObject({ errorClass: "throttled", retryAfter: 3 });
  });

  test("a connection that breaks during an answer is `unreachable`", async () => {
    const { kube } = await on((request, response) => {
      response.writeHead(200, { "content-type": "application/json", "content-length": "1000" });
      response.write('{"kind":', () => request.socket.resetAndDestroy());
    });
    expect((await failure(kube.get(REF))).errorClass).toBe("unreachable");
  });

  test("a timeout ends a request, also during an answer", async () => {
    const { kube } = await on(
      (request, response) => {
        if (request.method === "GET") response.writeHead(200).write("{");
      },
      { timeoutMs: 150, maxBodyBytes: 1000 },
    );
    expect(await failure(kube.get(REF))).toMatchObject({ errorClass: "unreachable", reason: "Timeout" });
    expect(await failure(kube.apply(OBJECT, APPLY))).toMatchObject({ errorClass: "unreachable", reason: "Timeout" });
    expect(await failure(kube.list(KIND, {}))).toMatchObject({ reason: "Timeout" });
  });

  test("after its headers, a stream has no timeout", async () => {
    const line = `${JSON.stringify({ type: "ADDED", object: { ...OBJECT, metadata: { name: "a", resourceVersion: "6" } } })}\n`;
    let finish = () => {};
    const { kube } = await on((_request, response) => {
      response.writeHead(200).write(line);
      finish = () => void response.end(line);
    });
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const onEvent = vi.fn().mockImplementationOnce(() => {
      vi.advanceTimersByTime(2 * PATIENCE_MS);
      finish();
    });
    await kube.watch(KIND, { resourceVersion: "5", signal: new AbortController().signal, onEvent });
    expect(onEvent).toHaveBeenCalledTimes(2);
  });

  test("an answer that is too long is a `server` error", async () => {
    const { kube } = await on((_, response) => {
      const more = () => {
        while (!response.destroyed && response.write("x".repeat(65536)));
      };
      response.writeHead(200, { "content-type": "application/json" }).on("drain", more);
      more();
    });
    expect(await failure(kube.get(REF))).toMatchObject({ errorClass: "server", status: 200 });
  });

  test("at most eight requests run in parallel, and all are answered", async () => {
    const open = new Set<() => void>();
    let most = 0;
    const { kube } = await on((_, response) => {
      open.add(() => json(response, 200, OBJECT));
      most = Math.max(most, open.size);
      // The next requests come only after these are answered.
      if (open.size < 8) return;
      for (const answer of open) answer();
      open.clear();
    });
    const all = await Promise.all(Array.from({ length: 40 }, () => kube.get(REF)));
    expect(all.every((object) => object?.metadata.name === "till")).toBe(true);
    expect(most).toBe(8);
  });

  test("a request on an idle connection that the server has closed is sent again", async () => {
    const { kube, requests } = await on((request, response) => {
      json(response, 200, OBJECT);
      // Like a server that closes idle connections.
      response.on("finish", () => setTimeout(() => request.socket.resetAndDestroy(), 0));
    });
    for (let n = 0; n < 20; n += 1) expect(await kube.get(REF)).not.toBeNull();
    expect(requests.length).toBeGreaterThanOrEqual(20);
  });

  test("a list reads all pages, and sets the kind of the items", async () => {
    const { kube, requests } = await on((request, response) => {
      const last = request.url?.includes("continue=next") === true;
      const metadata = { resourceVersion: "7", ...(last ? {} : { continue: "next" }) };
      json(response, 200, { kind: "ConfigMapList", metadata, items: [{ metadata: { name: last ? "b" : "a" } }] });
    });
    const listed = await kube.list(KIND, { namespace: "shop", labels: "app=till,x!=y" });
    expect(listed.resourceVersion).toBe("7");
    expect(listed.objects).toEqual([
      { ...KIND, metadata: { name: "a" } },
      { ...KIND, metadata: { name: "b" } },
    ]);
    expect(requests[0]).toBe("GET /api/v1/namespaces/shop/configmaps?labelSelector=app%3Dtill%2Cx%21%3Dy&limit=100");
  });
});

test("a log that the kubelet has lost is no log, although its status is 200", async () => {
  const { kube, requests } = await on((_, response) =>
    response.end("unable to retrieve container logs for containerd://1f"),
  );
  expect(
    await kube.readLog({ ...REF, kind: "Pod" }, { container: "web", previous: true, lines: 5, maxBytes: 1000 }),
  ).toBeNull();
  expect(requests).toEqual(["GET /api/v1/namespaces/shop/pods/till/log?container=web&previous=true&tailLines=5"]);
});
