import { afterAll, beforeAll, describe } from "vitest";
import type { KindRef, Kube } from "../../../agent/kube/kube.ts";
import { applying } from "./applying.ts";
import { defining } from "./custom-kinds.ts";
import { removing } from "./deleting.ts";
import { collecting } from "./garbage-collection.ts";
import { losingPods } from "./jobs.ts";
import { owning } from "./managed-fields.ts";
import { refusing } from "./refusing.ts";
import { watching } from "./watching.ts";
import { running } from "./workloads.ts";

export interface KubeUnderTest {
  /**
   * As the site's agent, who may do everything; or as a stranger, whom RBAC allows nothing but
   * discovery.
   */
  connect(as: "agent" | "stranger"): Promise<Kube & { close(): void }>;
  /**
   * There, empty, and of this run alone. Names that start with it may be used for further
   * namespaces.
   */
  namespace: string;
  /** A kind, and a resource version that the server no longer can resume a watch of it from. */
  expired(): Promise<{ kind: KindRef; resourceVersion: string }>;
  cleanup(): Promise<void>;
}

/** Shared by the parts of the suite, and set before the first test. */
export interface Ground {
  under: KubeUnderTest;
  kube: Kube;
  namespace: string;
}

/**
 * Features that not every server has. `controllers`: those of Kubernetes run. `stuck`: pods with
 * this label never become ready. `lateJobEnd`: a Job ends only after all its pods.
 */
export type Leg = "controllers" | "stuck" | "lateJobEnd";

/**
 * Runs the same tests against the lab's API server and a real one. `missing`: features that are
 * skipped, with the reason.
 */
export function kubeContract(
  name: string,
  setup: () => Promise<KubeUnderTest>,
  missing: Partial<Record<Leg, string>> = {},
): void {
  for (const [leg, reason] of Object.entries(missing)) console.warn(`port kube: ${name}: left out ${leg}: ${reason}`);
  const has = (leg: Leg) => missing[leg] === undefined;
  describe(`port kube: ${name}`, () => {
    const ground = {} as Ground;
    let close = () => {};
    beforeAll(async () => {
      ground.under = await setup();
      const kube = await ground.under.connect("agent");
      close = () => kube.close();
      ground.kube = kube;
      ground.namespace = ground.under.namespace;
    });
    afterAll(async () => {
      close();
      await ground.under?.cleanup();
    });

    describe("apply", () => applying(ground));
    describe("ownership of fields", () => owning(ground));
    describe("remove", () => removing(ground));
    describe("watch and list", () => watching(ground));
    describe("refusals", () => refusing(ground));
    describe("custom kinds", () => defining(ground));
    if (has("controllers")) {
      describe("garbage collection", () => collecting(ground));
      describe("workloads", () => running(ground, has("stuck")));
      if (has("stuck")) describe("Jobs on a dead node", () => losingPods(ground, has("lateJobEnd")));
    }
  });
}
