import type { JoinList } from "../contract/api/joins.ts";
import type { JoinStatement } from "../contract/messages/join.ts";

type Request = JoinList["requests"][number];

const MAX_COMMANDS = 3;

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

/** Returns the command that makes a waiting machine a new site, or the machine of a known site. */
export function joinCommand(verb: "accept" | "replace", site: string | undefined, batch: string | null): string {
  const name = site ?? "SITE";
  if (batch !== null) return verb === "accept" ? `skerry site accept --batch ${batch}` : `skerry site replace ${name}`;
  return `skerry site ${verb} ${name} --words "EIGHT WORDS"${verb === "accept" ? " --from sites.csv" : ""}`;
}

/** Says how to let these machines in, and what the placeholders in the commands stand for. */
export function joinAdvice(machines: readonly WaitingMachine[], isSite: (id: string) => boolean): string {
  const all = machines.map(({ batch, statement: { site } }) =>
    joinCommand(site !== undefined && isSite(site) ? "replace" : "accept", site, batch),
  );
  const commands = [...new Set(all)].slice(0, MAX_COMMANDS);
  const sentences = [`Accept them with ${commands.map((command) => `\`${command}\``).join(" or ")}.`];
  if (commands.some((command) => command.includes("--words")))
    sentences.push("A machine without a join file shows eight words on its page and in `skerry-agent status`.");
  if (commands.some((command) => command.includes("--from")))
    sentences.push("The file `sites.csv` needs the columns `site` and `bundles`, and a line for the new site.");
  return sentences.join(" ");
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
