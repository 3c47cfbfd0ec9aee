import { expect, it } from "vitest";
import { type CauseDeps, readCause } from "../../../agent/observe/read-cause.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { deployment, object } from "../../shared/render/sample.ts";
import { FakeClock } from "../../support/clock.ts";
import { observed } from "./sample.ts";

const pod = object("v1", "Pod", "shop");
const suspect = {
  name: "apps/v1 Deployment shop/till",
  workload: observed(deployment()),
  pod: observed(pod),
  problem: null,
};

/** The Pod has this status, and one warning for each resource version. */
function clusterWith(status: JsonObject, versions: number[]): CauseDeps["kube"] {
  return {
    get: async () => ({ ...pod, status }),
    readLog: async () => "starting\n",
    watch: async (_kind, { onEvent }) => {
      for (const version of versions) {
        const metadata = { name: `event-${version}`, resourceVersion: String(version) };
        const warning = {
          type: "Warning",
          reason: "Failed",
          message: `try ${version}`,
          involvedObject: { uid: "uid-till" },
        };
        onEvent({ type: "added", object: { apiVersion: "v1", kind: "Event", metadata, ...warning } });
      }
    },
  };
}

it("keeps the last five warnings, the termination message and the log", async () => {
  const containerStatuses = [{ name: "till", state: { terminated: { exitCode: 1, message: "no database\n" } } }];
  const kube = clusterWith({ containerStatuses }, [12, 9, 11, 7, 10, 8, 6]);
  expect(await readCause(suspect, { kube, clock: new FakeClock(0) })).toMatchObject({
    warnings: [...[8, 9, 10, 11, 12].map((version) => `Failed: try ${version}`), "termination message: no database"],
    log: ["starting"],
  });
});

it("misses no log of a Pod that has no container yet", async () => {
  const cause = await readCause(suspect, { kube: clusterWith({ phase: "Pending" }, [1]), clock: new FakeClock(0) });
  expect(cause).toMatchObject({ container: null, warnings: ["Failed: try 1"], log: [], missing: [] });
});

it("does not delay a rollback for an API server that does not answer", async () => {
  const clock = new FakeClock(0);
  const never = () => new Promise<never>(() => {});
  const cause = readCause(suspect, { kube: { get: never, watch: never, readLog: never }, clock });
  clock.advance(5_000);
  expect((await cause).missing).toEqual([
    "warnings: the API server did not answer within 5 s",
    "log: the API server did not answer within 5 s",
  ]);
});
