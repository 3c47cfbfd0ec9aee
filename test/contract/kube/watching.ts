import { expect, test } from "vitest";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { PATIENCE_MS } from "../../support/wait.ts";
import { CONFIG_MAP, configMap, failure, formatEvents, isAbout, metaOf, OURS, watch } from "./objects.ts";
import type { Ground } from "./suite.ts";

export function watching(ground: Ground): void {
  const labelled = (name: string, app: string, data = {}) =>
    configMap(ground.namespace, name, data, { labels: { app } });

  test("a list selects by label and namespace, and has a resource version", async () => {
    const { kube, namespace } = ground;
    await kube.apply(labelled("listed-a", "listed", { some: "data" }), OURS);
    await kube.apply(labelled("listed-b", "listed"), OURS);
    await kube.apply(labelled("listed-c", "other"), OURS);
    const { objects, resourceVersion } = await kube.list(CONFIG_MAP, { namespace, labels: "app=listed" });
    expect(objects.map((object) => object.metadata.name).toSorted()).toEqual(["listed-a", "listed-b"]);
    expect(objects.every(({ apiVersion, kind }) => apiVersion === "v1" && kind === "ConfigMap")).toBe(true);
    expect(resourceVersion).toMatch(/^\d+$/);
    const brief = await kube.list(CONFIG_MAP, { namespace, labels: "app=listed", onlyMetadata: true });
    expect(brief.objects.map(({ metadata, data }) => [metadata.name, data]).toSorted()).toEqual([
      ["listed-a", undefined],
      ["listed-b", undefined],
    ]);
    const named = await kube.list(CONFIG_MAP, { namespace, name: objects[0]?.metadata.name ?? "" });
    expect(named.objects.map((object) => object.metadata.name)).toEqual([objects[0]?.metadata.name]);
    const everywhere = await kube.list(CONFIG_MAP, { labels: "app in (listed, other), app!=other" });
    expect(everywhere.objects.map((object) => object.metadata.name).toSorted()).toEqual(["listed-a", "listed-b"]);
    expect((await kube.list(CONFIG_MAP, { namespace: `${namespace}-none` })).objects).toEqual([]);
  });

  test("a long list is complete", async () => {
    const { kube, namespace } = ground;
    const names = Array.from({ length: 520 }, (_, n) => `many-${n}`);
    await Promise.all(names.map((name) => kube.apply(labelled(name, "many"), OURS)));
    const { objects } = await kube.list(CONFIG_MAP, { namespace, labels: "app=many" });
    expect(objects.map((object) => object.metadata.name).toSorted()).toEqual(names.toSorted());
  });

  test("initial events, `synced`, then changes", async () => {
    const { kube, namespace } = ground;
    const { object } = await kube.apply(labelled("event-a", "events"), OURS);
    await kube.apply(labelled("event-b", "events"), OURS);
    const watched = watch(kube, CONFIG_MAP, { namespace, labels: "app=events" });
    const synced = await watched.first("synced", (event) => event.type === "synced");
    expect("resourceVersion" in synced && synced.resourceVersion).toMatch(/^\d+$/);
    expect(formatEvents(watched.events).toSorted()).toEqual(["added event-a", "added event-b", "synced"]);
    await kube.apply(labelled("event-a", "events", { a: "1" }), OURS);
    await kube.remove(refOf(object), { uid: metaOf(object, "uid"), propagation: "Background" });
    await kube.apply(labelled("event-c", "events"), OURS);
    await watched.first("the last event", isAbout("added", "event-c"));
    expect(formatEvents(watched.events).slice(3)).toEqual(["modified event-a", "deleted event-a", "added event-c"]);
    await watched.stop();
  });

  test("a watch that is aborted at `synced` ends after its list", async () => {
    const { kube, namespace } = ground;
    await kube.apply(labelled("only-listed", "listed-once"), OURS);
    const abort = new AbortController();
    const seen: string[] = [];
    await kube.watch(CONFIG_MAP, {
      namespace,
      labels: "app=listed-once",
      signal: abort.signal,
      onOpen: () => seen.push("open"),
      onEvent: (event) => {
        seen.push(event.type);
        if (event.type === "synced") abort.abort();
      },
    });
    expect(seen).toEqual(["added", "synced"]);
  });

  test("reports when the server has accepted the watch, even without events", async () => {
    const { kube, namespace } = ground;
    const { resourceVersion } = await kube.list(CONFIG_MAP, { namespace, labels: "app=nobody" });
    const abort = new AbortController();
    const opened = new Promise<void>((resolve, reject) => {
      const options = { namespace, labels: "app=nobody", resourceVersion, signal: abort.signal };
      kube.watch(CONFIG_MAP, { ...options, onEvent: () => {}, onOpen: resolve }).catch(reject);
    });
    await opened;
    abort.abort();
  });

  test("is `synced` without objects", async () => {
    const { kube, namespace } = ground;
    const watched = watch(kube, CONFIG_MAP, { namespace, labels: "app=nobody" });
    await watched.first("synced", (event) => event.type === "synced");
    expect(formatEvents(watched.events)).toEqual(["synced"]);
    await watched.stop();
  });

  test("resumes after a resource version, with exactly the events since then", async () => {
    const { kube, namespace } = ground;
    await kube.apply(labelled("resumed-a", "resumed"), OURS);
    const { resourceVersion } = await kube.list(CONFIG_MAP, { namespace, labels: "app=resumed" });
    await kube.apply(labelled("resumed-a", "resumed", { a: "1" }), OURS);
    await kube.apply(labelled("resumed-b", "resumed"), OURS);
    const watched = watch(kube, CONFIG_MAP, { namespace, labels: "app=resumed", resourceVersion });
    await watched.first("the missed events", isAbout("added", "resumed-b"));
    expect(formatEvents(watched.events)).toEqual(["modified resumed-a", "added resumed-b"]);
    await watched.stop();
  });

  test("a forgotten resource version is `expired`", async () => {
    const { kube, under } = ground;
    const { kind, resourceVersion } = await under.expired();
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const error = await failure(kube.watch(kind, { resourceVersion, signal, onEvent: () => {} }));
    expect(error).toMatchObject({ errorClass: "expired", status: 410 });
  });

  test("an object that loses the selected label is `deleted`", async () => {
    const { kube, namespace } = ground;
    await kube.apply(labelled("moved", "mover"), OURS);
    const watched = watch(kube, CONFIG_MAP, { namespace, labels: "app=mover" });
    await watched.first("synced", (event) => event.type === "synced");
    await kube.apply(labelled("moved", "elsewhere"), OURS);
    await watched.first("deleted", isAbout("deleted", "moved"));
    await kube.apply(labelled("moved", "mover"), OURS);
    await watched.first("added again", () => formatEvents(watched.events).length > 3);
    expect(formatEvents(watched.events)).toEqual(["added moved", "synced", "deleted moved", "added moved"]);
    await watched.stop();
  });

  test("a kind that does not exist cannot be listed or watched", async () => {
    const { kube } = ground;
    const kind = { apiVersion: "v1", kind: "Unheard" };
    expect((await failure(kube.list(kind, {}))).errorClass).toBe("missing-kind");
    const signal = new AbortController().signal;
    expect((await failure(kube.watch(kind, { signal, onEvent: () => {} }))).errorClass).toBe("missing-kind");
  });
}
