/** The id of a run is the name of its rollout and a number: `pos-3`. */

export function rolloutOf(id: string): string {
  return id.slice(0, id.lastIndexOf("-"));
}

export function runNumber(id: string): number {
  return Number(id.slice(id.lastIndexOf("-") + 1));
}

export function nextRunId(rollout: string, last: { id: string } | undefined): string {
  return `${rollout}-${last === undefined ? 1 : runNumber(last.id) + 1}`;
}
