import type { DriveContent } from "../../shared/contract/api/drives.ts";
import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { type DriveAssignment, driveAssignmentChannel, type Visit } from "../../shared/contract/messages/drive.ts";
import { type TopicKind, topicOf } from "../../shared/contract/messages/protocol.ts";
import { encodeFrame } from "../../shared/crypto/signed-message.ts";
import { AppError } from "../../shared/errors.ts";
import { rememberDrive } from "../fleet/commits.ts";
import { importReport } from "../fleet/import-report.ts";
import type { EarlierRecord, FleetMember, Site } from "../fleet/site.ts";
import { openMessage } from "../messages/open-message.ts";
import type { Signer } from "../messages/sign-frame.ts";
import { type DriveVersions, versionsForDrive } from "../rollout/desired/versions-for-drive.ts";
import { factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";
import { withOrigin } from "./change-origin.ts";
import type { EngineState } from "./engine-state.ts";
import { withUsableRecords } from "./replaced-records.ts";

/** Says and signs what the hub would assign to a site now. `noted` must be stored first. */
export function driveContentFor(
  site: string,
  state: EngineState,
  signer: Signer,
  now: number,
): { content: DriveContent; noted: Site | null } {
  const member = withUsableRecords(activeMember(site, state), state);
  const hub = state.hubFacts();
  const names = new Set([...hub.runs.values()].map(({ target }) => target.bundle));
  const offers = [...names].toSorted().flatMap((bundle) => {
    const offer = versionsForDrive(member, factsOfBundle(bundle, hub, now));
    return offer === null ? [] : [{ bundle, ...offer }];
  });
  const { report, event } = member.site;
  const assignment: DriveAssignment = {
    writtenAt: formatTimestamp(now),
    lastSet: [hub.term, state.assignments.get(site)?.set.number ?? 0],
    stored: { report: report?.body.number ?? 0, event },
    ...assignedByDrive(offers),
  };
  const channel = driveAssignmentChannel(signer.fleet, site);
  const frame = encodeFrame({ ...channel, json: stringifySorted(assignment), format: "plain", key: signer.key });
  const architectures = report?.body.facts?.nodes.map(({ architecture }) => architecture) ?? [];
  const earlierRecords = earlierRecordsFor(member.site, offers).map(({ number, file }) => ({ number, file }));
  const content: DriveContent = {
    site,
    record: member.record,
    ...(earlierRecords.length > 0 && { earlierRecords }),
    assignment: Buffer.from(frame).toString("base64"),
    bundles: offers.map(({ bundle, targets, note }) => ({
      bundle,
      versions: targets.map(({ version, digest }) => ({ version, digest })),
      ...(note !== null && { note }),
    })),
    platforms: [...new Set(architectures)].map((architecture) => `linux/${architecture}`),
  };
  const noted = offers.reduce((each, { bundle, entries }) => rememberDrive(each, bundle, entries), member.site);
  return { content, noted: noted === member.site ? null : noted };
}

export function earlierRecordsFor({ earlierRecords = [] }: Site, offers: readonly DriveVersions[]): EarlierRecord[] {
  return earlierRecords.filter(({ number }) => offers.some(({ record }) => record === number));
}

export function assignedByDrive(
  offers: readonly (DriveVersions & { bundle: string })[],
): Pick<DriveAssignment, "items" | "bundles"> {
  return {
    items: offers.flatMap(({ bundle, targets, record, back, backFrom: entries }) => {
      const versions = targets.map(({ version, digest, given }) => ({ version, digest, values: given }));
      const backFrom = entries?.map((entry) => ({ digest: entry.digest, record: entry.record }));
      return versions.length === 0 ? [] : [{ bundle, versions, record, back, ...(backFrom && { backFrom }) }];
    }),
    bundles: offers.map(({ bundle, record, entries, stopped }) => ({
      bundle,
      ...(entries.length > 0 && { record }),
      stopped,
    })),
  };
}

/**
 * Verifies the messages of a visit as if the site had sent them, and returns what to store. Returns
 * null if the hub has this report or a newer one. Throws `not-found` and refusals.
 */
export function visitToStore(
  { visit, who }: { visit: Extract<Visit, { kind: "Report/v1" }>; who: string },
  { state, fleet }: { state: EngineState; fleet: string },
  now: number,
): Batch | null {
  const { id, site: before } = activeMember(visit.site, state);
  const open = (kind: TopicKind, frame: string) =>
    openMessage(
      { topic: topicOf(fleet, id, kind), client: id, frame: Buffer.from(frame, "base64") },
      { fleet, keysOf: (site) => state.keysOf(site) },
    );
  const [hello, report] = [open("up/hello", visit.hello), open("up/report", visit.report)];
  if (hello.kind !== "hello" || report.kind !== "report") throw new TypeError("a topic decides the kind of a message");
  const batches = visit.events.map((frame) => open("up/event", frame));
  const events = batches.flatMap((batch) => (batch.kind === "event" ? batch.body.events : []));
  const imported = importReport(before, { agent: hello.body.agent, report: report.body, events }, now);
  if (imported === null) return null;
  return {
    sites: [imported.site],
    events: imported.events.map((event) => ({ site: id, at: now, event: withOrigin(event, id, state) })),
    notices: [notice(now, "run", `${id}: ${who} has imported its report from a USB drive`, { who })],
  };
}

function activeMember(site: string, state: EngineState): FleetMember {
  const member = state.members.get(site);
  if (member === undefined)
    throw new AppError("not-found", `there is no site ${site}`, {
      fix: "see `skerry site ls`, and `skerry site accept`",
    });
  if (member.retired) throw new AppError("not-found", `the site ${site} is retired`);
  return member;
}
