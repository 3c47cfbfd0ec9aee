import { describeDisk, LOW_DISK, type SiteFacts } from "../../shared/messages/facts.ts";
import type { FactsView, MachineWarning } from "../common/contract/facts.ts";
import { clockText, nodeState } from "../common/texts/facts-text.ts";
import type { FleetMember, Site } from "../fleet/site.ts";

/**
 * The limit is generous, because the measured error includes the time that a report is in transit.
 */
const WRONG_CLOCK_SECONDS = 120;
const CERTIFICATE_SOON_MS = 30 * 86_400_000;

export interface Warning {
  code: MachineWarning;
  message: string;
}

/** Returns undefined if the site has reported no facts. `now` is the hub's time in ms. */
export function factsView(member: FleetMember, now: number): FactsView | undefined {
  const { report } = member.site;
  if (report?.body.facts === undefined) return undefined;
  const { facts, root } = report.body;
  return { ...facts, clockErrorSeconds: clockError(report), root, warnings: machineWarnings(member, now) };
}

/** An offline site keeps the warnings of its last report. A retired site has no warnings. */
export function machineWarnings({ site: { report }, retired }: FleetMember, now: number): Warning[] {
  if (report?.body.facts === undefined || retired === true) return [];
  const { facts } = report.body;
  const error = clockError(report);
  const found: readonly (readonly [MachineWarning, string | null])[] = [
    ["node", nodeProblem(facts)],
    ["disk", diskProblem(facts)],
    ["clock", Math.abs(error) >= WRONG_CLOCK_SECONDS ? `its clock is ${clockText(error)}` : null],
    ["kubeCertificate", certificateProblem(facts, now)],
  ];
  return found.flatMap(([code, message]) => (message === null ? [] : [{ code, message }]));
}

export function nodeProblem({ nodes }: SiteFacts): string | null {
  const troubled = nodes.filter(({ notReadySince, pressure }) => notReadySince !== undefined || pressure !== undefined);
  return troubled.map((node) => `node ${node.name} is ${nodeState(node)}`).join(", ") || null;
}

/**
 * The agent's volume is usually on a node's disk, so it is named only if no node's disk is full.
 */
export function diskProblem({ nodes, diskFree }: SiteFacts): string | null {
  const ofDisk = (owner: string, free = 100) =>
    free < LOW_DISK ? [`the disk of ${owner} is nearly full: ${describeDisk(free)}`] : [];
  const ofNodes = nodes.flatMap((node) => ofDisk(`node ${node.name}`, node.diskFree));
  return (ofNodes.length > 0 ? ofNodes : ofDisk("the agent", diskFree)).join(", ") || null;
}

function certificateProblem({ certificateEnds }: SiteFacts, now: number): string | null {
  if (certificateEnds === undefined) return null;
  const leftMs = Date.parse(certificateEnds) - now;
  if (leftMs > CERTIFICATE_SOON_MS) return null;
  return `a certificate of its API server or kubelets ${leftMs > 0 ? "ends" : "ended"} at ${certificateEnds}`;
}

/** Returns how far the site's clock is ahead, in seconds, truncated to whole minutes. */
function clockError({ body, at }: NonNullable<Site["report"]>): number {
  return 60 * Math.trunc((Date.parse(body.at) - at) / 60_000) || 0;
}
