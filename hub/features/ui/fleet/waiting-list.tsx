import { signal } from "@preact/signals";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { joinAdvice, type WaitingMachine } from "../../../../shared/texts/waiting-machines.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { Icon } from "../parts/icon.tsx";
import { Prose } from "../parts/summary.tsx";
import { joiningMachines } from "../state/joining.ts";
import { mapSites } from "./site-overview.tsx";

const DEFAULT_ROWS = 20;
const MAX_ROWS = 100;
const showAll = signal(false);

/** Lists the machines that have asked to join the fleet. Only the command line can accept them. */
export function WaitingList() {
  const machines = joiningMachines.value;
  const rows = machines.slice(0, showAll.value ? MAX_ROWS : DEFAULT_ROWS);
  if (rows.length === 0) return null;
  return (
    <section aria-labelledby="waiting" class="waiting">
      <h2 id="waiting" tabIndex={-1}>
        Waiting to join
      </h2>
      <ol class="panel rows">
        {rows.map((machine) => (
          <Machine key={JSON.stringify(machine.statement)} machine={machine} isKnown={isSite(machine.statement.site)} />
        ))}
      </ol>
      <p class="more quiet">
        {rows.length < machines.length && `${rows.length} of ${formatCount(machines.length, "machine")} listed. `}
        <span>
          <Prose text={joinAdvice(machines, isSite)} />
        </span>
        {rows.length < machines.length && !showAll.value && (
          <button type="button" class="verb" onClick={() => (showAll.value = true)}>
            {machines.length <= MAX_ROWS ? "List all" : `List ${MAX_ROWS}`}
          </button>
        )}
      </p>
    </section>
  );
}

function isSite(wanted: string | undefined): boolean {
  return mapSites.value.some(({ id }) => id === wanted);
}

function Machine({ machine, isKnown }: { machine: WaitingMachine; isKnown: boolean }) {
  const { statement, batch, firstSeen, lastSeen, address, alarm } = machine;
  const { site, hostname, serial, agent } = statement;
  return (
    <li class="machine">
      <span>
        {site === undefined ? <span class="quiet">any site</span> : <code class="site-id">{site}</code>}
        {isKnown && <span class="detail">exists already: a replacement</span>}
      </span>
      <span>
        {hostname}
        {serial !== undefined && <span class="detail">serial number {serial}</span>}
        <span class="detail">agent {agent}</span>
      </span>
      <span>{batch === null ? "without a join file" : `batch ${batch}`}</span>
      <span>
        asked <TimeAgo at={firstSeen} />
        <span class="detail">
          last <TimeAgo at={lastSeen} /> from {address}
        </span>
      </span>
      {alarm !== null && (
        <span class="note tone-bad">
          <Icon name="bang" />
          <span>{alarm}: find out which one is right before you accept one</span>
        </span>
      )}
    </li>
  );
}
