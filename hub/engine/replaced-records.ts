import { isRefusal } from "../../shared/errors.ts";
import { packSignedDocument, unpackSignedDocument } from "../../shared/source/mirror-layout.ts";
import { verifySiteRecord } from "../../shared/verify/site-record.ts";
import { mayNeedByDrive, withEarlierRecord } from "../fleet/earlier-records.ts";
import type { EarlierRecord, FleetMember, Site } from "../fleet/site.ts";
import { withNewRecord } from "../fleet/values-since.ts";
import type { AcceptedRecord } from "../repository/repository-state.ts";
import { lastCompletions } from "../rollout/facts/passed-record.ts";
import type { EngineState } from "./engine-state.ts";

/** Returns the sites about which the hub must note something when they get these records. */
export function sitesWithNewRecords(
  records: readonly (readonly [site: string, record: AcceptedRecord])[],
  state: EngineState,
  now: number,
): Site[] {
  if (records.length === 0) return [];
  const completions = lastCompletions([...state.runs.values(), ...state.archive.values()]);
  return records.flatMap(([id, { record }]) => {
    const before = state.record(id);
    if (before === undefined) return [];
    const [site, { number }] = [state.site(id), before.record];
    if (record.number === number || !mayNeedByDrive(site, number))
      return withNewRecord(site, before.record, record, now) ?? [];
    const file = packSignedDocument(before.document).toString("base64");
    const kept = withEarlierRecord(site, { number, replacedAt: now, file }, completions);
    return withNewRecord(kept, before.record, record, now) ?? kept;
  });
}

/** A site takes no earlier record whose signing key is revoked, or that was for another machine. */
export function withUsableRecords(member: FleetMember, state: EngineState): FleetMember {
  const [{ id, site }, newest] = [member, state.roots.at(-1)];
  if (site.earlierRecords === undefined || newest === undefined) return member;
  const isUsable = ({ file }: EarlierRecord): boolean => {
    try {
      const { box } = verifySiteRecord(unpackSignedDocument(Buffer.from(file, "base64")), id, newest.root);
      return box === state.record(id)?.record.box;
    } catch (error) {
      if (isRefusal(error)) return false;
      throw error;
    }
  };
  return { ...member, site: { ...site, earlierRecords: site.earlierRecords.filter(isUsable) } };
}
