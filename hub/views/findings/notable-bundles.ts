import { isHealthy, isReportOf, type ReportItem } from "../../../shared/contract/messages/report.ts";
import type { FleetMember } from "../../fleet/site.ts";

export interface NotableBundles {
  /** Leaves out the items that are committed and healthy, and report nothing else. */
  notable: readonly ReportItem[];
  /** Names the assigned bundles of which the site does not report the assigned revision. */
  differing: readonly string[];
}

const NONE: NotableBundles = { notable: [], differing: [] };
/** A member is replaced whenever it changes, and few change between two looks at the fleet. */
const KNOWN = new WeakMap<FleetMember, NotableBundles>();

/** Nearly all bundles of a fleet simply run, so the detectors look only at the others. */
export function notableBundles(member: FleetMember): NotableBundles {
  const known = KNOWN.get(member);
  if (known !== undefined) return known;
  const items = member.site.report?.body.items ?? [];
  const notable = items.filter(isNotable);
  const differing = Object.entries(member.assigned).flatMap(([bundle, wanted]) =>
    items.some((item) => item.bundle === bundle && isReportOf(item, wanted)) ? [] : bundle,
  );
  const found = notable.length + differing.length === 0 ? NONE : { notable, differing };
  KNOWN.set(member, found);
  return found;
}

function isNotable(item: ReportItem): boolean {
  const { state, flags, scaled, losses } = item;
  return (
    state !== "committed" || !isHealthy(item) || hasCrashedToday(item) || (flags ?? scaled ?? losses) !== undefined
  );
}

export function hasCrashedToday({ crashes }: ReportItem): boolean {
  return Boolean(crashes?.day.crashes || crashes?.further?.day.crashes);
}
