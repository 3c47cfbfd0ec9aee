import type { FleetPauseView } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { type Freeze, isInEffect } from "../../fleet/pause-entry.ts";
import type { Snapshot } from "../snapshot.ts";

export function fleetPauseView({ paused, freezes = [], now }: Snapshot): FleetPauseView {
  const coming = freezes.filter(({ until }) => until === null || until > now);
  return {
    paused: paused === undefined ? null : { since: formatTimestamp(paused.at), by: [...paused.by] },
    freezes: coming.map((freeze) => ({ ...withTimestamps(freeze), hasBegun: isInEffect(freeze, paused) })),
  };
}

export function withTimestamps({ who, reason, from, until }: Freeze) {
  return { who, reason, from: formatTimestamp(from), until: until === null ? null : formatTimestamp(until) };
}
