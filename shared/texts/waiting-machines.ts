import type { JoinList } from "../contract/api/joins.ts";
import type { JoinStatement } from "../contract/messages/join.ts";

type Request = JoinList["requests"][number];

export interface WaitingMachine extends Pick<Request, "batch" | "firstSeen" | "lastSeen" | "address"> {
  statement: JoinStatement;
  /**
   * Says why an operator must first find out which machine is the right one before accepting it.
   */
  alarm: string | null;
}

/**
 * Returns one entry for each machine, starting with the machines that have an alarm. The hub has
 * already checked each statement.
 */
export function waitingMachines({ requests }: JoinList): WaitingMachine[] {
  const machines = new Map<string, WaitingMachine>();
  for (const { request, ...rest } of requests) {
    const statement = JSON.parse(request.statement) as JoinStatement;
    const { reportKey, box, serial, site } = statement;
    // A machine makes a new statement when its version or its hostname changes.
    const id = [rest.batch, reportKey, box, serial, site].join(" ");
    const before = machines.get(id);
    const isNewest = before === undefined || before.lastSeen <= rest.lastSeen;
    if (isNewest) machines.set(id, { ...rest, firstSeen: before?.firstSeen ?? rest.firstSeen, statement, alarm: null });
  }
  const all = [...machines.values()];
  const bySite = countBy(all, ({ statement }) => statement.site);
  const byKey = countBy(all, ({ statement }) => statement.reportKey);
  return all
    .map((machine) => ({ ...machine, alarm: alarmOf(machine.statement, bySite, byKey) }))
    .toSorted((a, b) => Number(a.alarm === null) - Number(b.alarm === null));
}

function alarmOf(
  { site, reportKey }: JoinStatement,
  bySite: ReadonlyMap<string | undefined, number>,
  byKey: ReadonlyMap<string | undefined, number>,
): string | null {
  const [sameSite = 0, sameKey = 0] = [site === undefined ? 0 : bySite.get(site), byKey.get(reportKey)];
  if (sameKey > 1) return `${sameKey} machines have the same report key`;
  return sameSite > 1 ? `${sameSite} machines want to be ${site}` : null;
}

function countBy(
  machines: readonly WaitingMachine[],
  keyOf: (machine: WaitingMachine) => string | undefined,
): ReadonlyMap<string | undefined, number> {
  return new Map([...Map.groupBy(machines, keyOf)].map(([key, group]) => [key, group.length]));
}
