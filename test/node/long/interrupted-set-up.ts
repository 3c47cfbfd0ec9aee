/**
 * Runs at a node: the steps of `install --if-missing` that let the agent move. The first run dies
 * after one write, the second after two, and so on. Prints the number of runs.
 */

import { findKubeconfig } from "../../../agent/cli/open-cluster.ts";
import { repairFailover, setUpFailover } from "../../../agent/install/set-up-failover.ts";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";

const DEATH = new Error("killed");
const cluster = await connect({ kubeconfig: findKubeconfig() });

function dyingAfter(writes: number): Kube {
  let left = writes;
  const counted = async <T>(write: Promise<T>): Promise<T> => {
    const answer = await write;
    left -= 1;
    if (left === 0) throw DEATH;
    return answer;
  };
  const methods: Pick<Kube, "apply" | "remove"> = {
    apply: (object, options) => counted(cluster.apply(object, options)),
    remove: (ref, options) => counted(cluster.remove(ref, options)),
  };
  return Object.assign(Object.create(cluster) as Kube, methods);
}

for (let run = 1; ; run += 1) {
  const kube = dyingAfter(run);
  try {
    await repairFailover(kube, systemClock);
    await setUpFailover(kube, systemClock, 600_000);
  } catch (error) {
    if (error === DEATH) continue;
    throw error;
  }
  process.stdout.write(`${run}\n`);
  break;
}
cluster.close();
