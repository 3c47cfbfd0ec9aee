import { expect, test } from "vitest";
import { waitUntilUp } from "../../../agent/install/wait-until-up.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import { FakeClock } from "../../support/clock.ts";

/** The Lease names `acting`, and only the Deployment `ready` exists. */
function cluster(acting: string, ready: string): Pick<Kube, "get" | "list"> {
  const status = { observedGeneration: 1, replicas: 1, updatedReplicas: 1, availableReplicas: 1 };
  return {
    get: async ({ apiVersion, kind, name }) => {
      const object = { apiVersion, kind, metadata: { name, generation: 1 } };
      if (kind === "Lease") return { ...object, spec: { holderIdentity: acting } };
      return name === ready ? { ...object, status } : null;
    },
    list: async () => ({ objects: [], resourceVersion: "1" }),
  };
}

const problemOf = (kube: Pick<Kube, "get" | "list">) => waitUntilUp(kube, new FakeClock(0), 0, () => {});

test("the agent is up if it has already handed over to a newer one that is ready", async () => {
  expect(await problemOf(cluster("skerry-agent-1-0-0", "skerry-agent-1-0-0"))).toBeNull();
});

test("a newer agent that does not act yet does not count", async () => {
  expect(await problemOf(cluster("skerry-agent", "skerry-agent-1-0-0"))).toBe("no pod of the agent is ready yet");
});
