import { computed, signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { JoinList } from "../../../../shared/contract/api/joins.ts";
import type { WaitingMachine } from "../../../../shared/texts/waiting-machines.ts";
import { waitingMachines } from "../../../../shared/texts/waiting-machines.ts";
import { useHub } from "./hub-answer.ts";
import { fleetStatus } from "./hub-stream.ts";

const joins = signal<JoinList | null>(null);

/** Holds the machines that have asked to join the fleet and are still waiting. */
export const joiningMachines = computed<readonly WaitingMachine[]>(() => {
  const isJoining = (fleetStatus.value?.joining ?? null) !== null;
  return isJoining && joins.value !== null ? waitingMachines(joins.value) : [];
});

/** Reloads the list at once if its summary changes. */
export function useJoins(): void {
  const joining = fleetStatus.value?.joining ?? null;
  const { data } = useHub<JoinList>(joining === null ? null : "/api/v1/joins", { changed: joining });
  useEffect(() => {
    joins.value = data;
  }, [data]);
}
