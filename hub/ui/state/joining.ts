import { computed, effect, signal } from "@preact/signals";
import type { JoinList } from "../../../shared/api/joins.ts";
import { type WaitingMachine, waitingMachines } from "../../../shared/texts/waiting-machines.ts";
import { askHub } from "./hub-answer.ts";
import { fleetStatus, hubMessages } from "./hub-stream.ts";

const joins = signal<JoinList | null>(null);

/** Holds the machines that have asked to join the fleet and are still waiting. */
export const joiningMachines = computed<readonly WaitingMachine[]>(() => {
  const isJoining = (fleetStatus.value?.joining ?? null) !== null;
  return isJoining && joins.value !== null ? waitingMachines(joins.value) : [];
});

/**
 * The list is reloaded this often, because it shows when each machine last repeated its request.
 */
const REPEAT_MS = 60_000;

/** Reloads the list whenever the summary of join requests in the fleet's view changes. */
export function watchJoins(): void {
  let loaded = { of: "", at: 0 };
  effect(() => {
    void hubMessages.value;
    const joining = fleetStatus.value?.joining ?? null;
    const of = JSON.stringify(joining);
    if (joining === null || (of === loaded.of && Date.now() - loaded.at < REPEAT_MS)) return;
    loaded = { of, at: Date.now() };
    void askHub<JoinList>("/api/v1/joins").then(({ data }) => {
      if (data === null) loaded.of = "";
      else joins.value = data;
    });
  });
}
