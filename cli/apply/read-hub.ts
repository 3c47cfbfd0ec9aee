import { AppError } from "../../shared/errors.ts";
import type { HubClient } from "../hub-client.ts";
import type { Comparison, Receiver } from "./comparison.ts";

/** Returns null if the hub cannot be asked, or if it does not answer within `patienceMs`. */
export async function readHub(
  client: HubClient,
  { notice }: Pick<Receiver, "notice">,
  dryRun: boolean,
  patienceMs?: number,
): Promise<Comparison["hub"]> {
  const timer = patienceMs === undefined ? undefined : setTimeout(() => void client.close(), patienceMs);
  try {
    if (!(await client.isInUse())) throw new AppError("usage", "run `skerry login`, or set SKERRY_TOKEN");
    // Few plans need the runs. `apply` must know them as they were before its own steps.
    const { runs, ...list } = await (dryRun ? client.rolloutsWithoutRuns() : client.rollouts({ last: 1 }));
    return {
      client,
      ...list,
      readRuns: async (rollout) => (dryRun ? (await client.rollouts({ rollout, last: 1 })).runs : runs),
    };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    notice(
      "not checked",
      [],
      `only the hub knows what the sites run, their floors, freezes and stopped versions; ${error.message}`,
    );
    return null;
  } finally {
    clearTimeout(timer);
  }
}
