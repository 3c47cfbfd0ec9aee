import { expect } from "vitest";
import { objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import type { Shop } from "./shop.ts";
import { eventually } from "./wait.ts";

/** Waits until exactly one Pod of an agent is ready, on another node than `not`. Returns its node. */
export function untilAgentRuns(shop: Shop, not = ""): Promise<string> {
  return eventually(async () => {
    const ready = (await shop.pods("app=skerry-agent", "skerry-system")).filter((pod) =>
      objectsAt(objectAt(pod, "status"), "conditions").some(
        ({ type, status }) => type === "Ready" && status === "True",
      ),
    );
    const nodes = ready.map((pod) => String(objectAt(pod, "spec")["nodeName"]));
    expect(nodes).toHaveLength(1);
    expect(nodes).not.toContain(not);
    await shop.status();
    return nodes.join();
  });
}

/** The output of `skerry-agent doctor` in the Pod of the agent, whatever its exit code is. */
export function doctor(shop: Shop): Promise<string> {
  const command = ["skerry-agent", "doctor", "--config", "/etc/skerry/agent.yaml"];
  return shop.node.kubectl("-n", "skerry-system", "exec", "svc/skerry-agent", "--", ...command).catch(String);
}
