import { AFTER_MS, canaryOf, LAST, type RolloutFile, WINDOW } from "./oracle/facts.ts";
import { named } from "./world.ts";

export type Policy = "pause" | "revertAll";

/** The label of a site that no file selects. */
export const CLOSED = { state: "closed" };

/** The content of `rollouts/<name>.yaml`. With `only`, it has one wave of no other sites. */
export function rolloutText(file: RolloutFile, policy: Policy, only?: readonly string[]): string {
  const { bundle, version, replicas, sites, soakMs, after, hasWindow, pace, minSample = 1, comment = "" } = file;
  const approval = file.needsApproval && { approve: 1 };
  const waves = [
    { name: "first", sites: { name: canaryOf(file) }, soak: `${(soakMs ?? 0) / 1000}s`, ...approval },
    { name: "second", sites: named("NotIn", [canaryOf(file), LAST]) },
  ];
  const window = { cron: `*/${WINDOW.everyMs / 60_000} * * * *`, for: `${WINDOW.forMs / 1000}s`, zone: "UTC" };
  const matchExpressions = [
    { key: file.regions === undefined ? "name" : "region", operator: "In", values: file.regions ?? sites },
    { key: "state", operator: "NotIn", values: [CLOSED.state] },
    ...(only === undefined ? [] : [{ key: "name", operator: "In", values: only }]),
  ];
  const content = {
    kind: "Rollout/v1",
    bundle,
    version,
    sites: { matchExpressions },
    ...(replicas > 0 && { values: { REPLICAS: replicas } }),
    waves: [...(soakMs === undefined || only !== undefined ? [] : waves), { name: "rest" }],
    quorum: "10%",
    // oxlint-disable-next-line unicorn/no-thenable -- the file's own key, and never a function
    failure: { over: "0%", minSample, then: policy },
    site: { deadline: "3m", offlineAfter: "20s", reportEvery: "10m" },
    ...(file.prepares && { prepare: { ready: "100%" } }),
    ...(file.ignoresLate && { late: "ignore" }),
    ...(pace !== undefined && { pace }),
    ...(hasWindow && { windows: [window] }),
    ...(after !== undefined && { after: [{ rollout: after, soak: `${AFTER_MS / 1000}s` }] }),
  };
  return `# ${comment}\n${JSON.stringify(content)}\n`;
}
