import type { ReconnectStatus } from "../../fleet/reconnects.ts";
import { type GateStatus } from "../model/gate-status.ts";
import type { Run } from "../model/run.ts";

export function waitingForSites({ reconnected, of, missing }: ReconnectStatus, { stage, plan }: Run): GateStatus {
  const none = { count: 0, first: [] };
  const first = missing.map((site) => ({ site, outcome: "offline" as const, code: null }));
  const absent = { offline: { count: of - reconnected, first }, held: none, deferred: none };
  const wave = stage.kind === "rolling" ? (plan.waves[stage.wave]?.name ?? null) : null;
  return { kind: "quorum", wave, counted: reconnected, of, needed: of, ...absent, returning: true };
}
