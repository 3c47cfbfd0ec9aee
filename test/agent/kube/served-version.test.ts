import { expect, onTestFinished, test } from "vitest";
import { failure, json, scripted } from "./scripted-server.ts";

const SCALE = { apiVersion: "example.com/v1beta1", kind: "Scale", namespace: "shop", name: "one" };
const REMOVE = { uid: "u", propagation: "Background" } as const;

type Answers = Record<string, [status: number, body: unknown]>;

const groups = (...groupVersions: string[]): Answers[string] => [
  200,
  { groups: groupVersions.map((groupVersion) => ({ name: groupVersion.split("/")[0], versions: [{ groupVersion }] })) },
];
const kinds = (kind: string): Answers[string] => [200, { resources: [{ name: "things", namespaced: true, kind }] }];
const READY: Answers = { "/readyz": [200, "ok"] };

/** All other paths get the plain 404 of a real server, which is also that of many proxies. */
async function server(answers: Answers) {
  const { kube, close } = await scripted(({ url = "" }, response) => {
    const answer = answers[url];
    if (answer === undefined) response.writeHead(404, { "content-type": "text/plain" }).end("404 page not found");
    else json(response, ...answer);
  });
  onTestFinished(close);
  return kube;
}

test.each<[string, Answers]>([
  ["its group is gone", { ...READY, "/apis": groups("apps/v1") }],
  [
    "its group has only other kinds",
    { ...READY, "/apis": groups("example.com/v1"), "/apis/example.com/v1": kinds("Till") },
  ],
])("an object counts as deleted if %s", async (_, answers) => {
  const kube = await server(answers);
  expect([await kube.servedVersion(SCALE), await kube.remove(SCALE, REMOVE)]).toEqual([null, "gone"]);
});

test("an object does not count as deleted if another API version has its kind", async () => {
  const kube = await server({ ...READY, "/apis": groups("example.com/v1"), "/apis/example.com/v1": kinds("Scale") });
  expect(await kube.servedVersion(SCALE)).toBe("example.com/v1");
  expect((await failure(kube.remove(SCALE, REMOVE))).errorClass).toBe("missing-kind");
});

test.each<[string, Answers]>([
  ["a proxy answers everything with 404", {}],
  ["the server is starting", { "/readyz": [500, "[-]informer-sync failed"], "/apis": groups("apps/v1") }],
  ["the list of groups fails", { ...READY, "/apis": [503, {}] }],
  ["the list of groups is something else", { ...READY, "/apis": [200, { hello: "world" }] }],
  [
    "the server of the group is down",
    { ...READY, "/apis": groups("example.com/v1"), "/apis/example.com/v1": [503, {}] },
  ],
  ["a listed version does not answer yet", { ...READY, "/apis": groups("example.com/v1") }],
])("a kind is not taken for gone if %s", async (_, answers) => {
  const kube = await server(answers);
  await failure(kube.servedVersion(SCALE));
  await failure(kube.remove(SCALE, REMOVE));
});
