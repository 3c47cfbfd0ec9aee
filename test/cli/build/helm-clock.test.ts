import { expect, test } from "vitest";
import { withSteadyClock } from "../../../cli/build/content/helm-clock.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";

function filesWith(data: object) {
  const text = JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data });
  return readManifests([{ path: "a.json", text }]).files;
}

test("a text that changes with the time is reset, and a key that changes is left for the later checks", async () => {
  const files = filesWith({ at: "08:00", "key-0800": "a" });
  const renderWith = async () => filesWith({ at: "08:01", "key-0801": "a" });
  const trial = { valuesText: "", markers: new Map(), secretVariables: [], files, renderWith };
  const [file] = await withSteadyClock(trial, ({ message }) => expect.fail(message)).renderWith(new Map());
  expect(file?.object["data"]).toEqual({ at: "08:00", "key-0801": "a" });
});
