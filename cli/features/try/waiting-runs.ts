import { setTimeout as sleep } from "node:timers/promises";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { messageOf } from "../../../shared/errors.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";

const POLL_MS = 10_000;

/**
 * Says which runs the trial holds up, until `signal` aborts. Only the hub knows that, because it
 * sends no version to a site during a trial. The trial itself does not depend on the hub.
 */
export async function reportWaitingRuns(
  context: CliContext,
  { bundle, site }: { bundle: string; site: string },
  signal: AbortSignal,
): Promise<void> {
  const hub = new HubClient(context, {});
  signal.addEventListener("abort", () => void hub.close());
  let said: string[] = [];
  for (let pauseMs = 1_000; !signal.aborted; pauseMs = Math.min(2 * pauseMs, POLL_MS)) {
    const unknown = `nobody can tell here whether a run waits for ${site}, because the hub does not answer`;
    let notes: string[];
    try {
      notes = (await openRuns(hub, bundle)).flatMap((run) => noteAbout(run, site) ?? []);
    } catch (error) {
      notes = [said.find((note) => note.startsWith(unknown)) ?? `${unknown}: ${messageOf(error)}`];
      await hub.reconnect();
    }
    const news = notes.filter((note) => !said.includes(note));
    if (!signal.aborted) context.printNotes("warning", news);
    said = notes;
    await sleep(pauseMs, null, { signal }).catch(() => {});
  }
}

async function openRuns(hub: HubClient, bundle: string): Promise<RunView[]> {
  const rollouts = (await hub.rolloutsWithoutRuns()).rollouts.filter((each) => each.bundle === bundle);
  const lists = await Promise.all(rollouts.map(({ name }) => hub.rollouts({ rollout: name, phase: "open" })));
  return lists.flatMap(({ runs }) => runs);
}

function noteAbout({ id, bundle, version, waves, heldBy = [] }: RunView, site: string): string | null {
  const wave = waves.find(({ sites }) => sites.some((each) => each.site === site && each.outcome === "held"));
  if (wave === undefined) return null;
  const waits = heldBy.some((each) => each.reason === "quorum" && (each.wave ?? wave.name) === wave.name);
  const run = `run ${id} of ${bundle} ${version}`;
  return waits ? `${run} waits for ${site} until you end this trial` : `${run} goes on without ${site}`;
}
