import type { FleetMember } from "../../hub/fleet/site.ts";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../shared/contract/messages/report.ts";
import { completed } from "../hub/rollout/outlook.ts";
import { digestOf } from "../hub/rollout/samples.ts";
import { seen, siteOf } from "../hub/views/sample.ts";
import { rootDocument } from "../support/fleet.ts";
import { calm, runFor, short } from "./scenes.ts";

/** Sites with every kind of warning, and one that refused a version. */
export function warnings(now: number): Snapshot {
  const before = calm(now);
  const run = runFor({ "s-0012": "ahead", "s-0014": "ineligible" }, { kind: "completed", at: now - 60_000 }, now);
  const bundles = [{ pattern: "pos*", keys: ["pos"], threshold: 1, epoch: 2, namespaces: ["shop"], kinds: ["*"] }];
  return {
    ...before,
    root: rootDocument({ number: 3, bundles }),
    members: before.members.map((member) => CHANGES[member.id]?.(member, now) ?? member),
    runs: [...before.runs, seen(run, completed({ healthy: 24, of: 24 }))],
  };
}

const withheldFor = 200_000_000;
const words = "1 of 2 required signatures by bundles kiosk (bundle.json)";

const CHANGES: Readonly<Record<string, (member: FleetMember, now: number) => FleetMember>> = {
  "s-0003": (member, now) => withHead7(running(member, {}, now)),
  "s-0005": (member, now) => {
    const site = withHead7(running(member, {}, now));
    const body = site.site.report?.body;
    if (body !== undefined) body.withheld = formatTimestamp(now - withheldFor);
    return site;
  },
  "s-0007": (member, now) => {
    const site = running(member, {}, now);
    return { ...site, site: { ...site.site, hold: { who: "ada", reason: "stock-taking", at: now - 60_000 } } };
  },
  "s-0008": (member, now) => running(member, { flags: ["key-left"] }, now),
  "s-0009": (member, now) => running(member, { flags: ["epoch"] }, now),
  "s-0012": (member, now) =>
    running(
      member,
      {
        digest: short(3),
        marks: [
          [1, 3],
          [1, 1],
        ],
      },
      now,
    ),
  // A failure of a retired site does not matter.
  "s-0014": (member, now) => ({
    ...running(member, { state: "stuck" }, now),
    barred: "its site record retires it",
    retired: true,
  }),
  "s-0017": (member) => ({ ...member, barred: "its site record is not valid under root 3: threshold" }),
  "s-0020": (member, now) => {
    const refused = running(member, {}, now);
    const body = refused.site.report?.body;
    if (body !== undefined) body.refused = [{ bundle: "kiosk", digest: short(9), code: "threshold" }];
    const kiosk = { run: "kiosk-1", digest: digestOf(9), values: "", record: 1, introduced: [1, 1], at: now } as const;
    const refusals = [{ bundle: "kiosk", digest: short(9), words }];
    return { ...refused, assigned: { kiosk }, site: { ...refused.site, refusals } };
  },
};

function running({ id, labels }: FleetMember, item: Partial<ReportItem>, now: number): FleetMember {
  return siteOf(id, { digest: short(1), ...item }, { labels, now });
}

function withHead7(member: FleetMember): FleetMember {
  const body = member.site.report?.body;
  if (body !== undefined) body.head = 7;
  return member;
}

/** Titles of the section "Needs attention". */
export const ATTENTION_TEXTS = [
  /1 site has refused kiosk \w+\n[^\n]*\s*1 of 2 required signatures.*\s*s-0020/,
  /1 site gets no new versions\s*its site record is not valid.*\s*s-0017/,
  /1 site may not see the newest versions: s-0005\s*for 2 d/,
  /1 site is held from the hub\s*for .*\s*stock-taking \(ada, at the hub\)\s*s-0007/,
  /2 sites run a version of pos that the root no longer accepts\s*s-0008: .*\s*s-0009: /,
  /1 site keeps a newer version of pos than 1\.2\.0\s*s-0012/,
];

/** Texts on the pages of the sites. */
export const SITE_TEXTS: readonly [site: string, words: RegExp][] = [
  ["s-0003", /up to date \(head 7\)/],
  ["s-0005", /updates may be withheld since \d+ \w+ \d\d:\d\d/],
  ["s-0007", /updates are held\s[^]*stock-taking \(ada, at the hub\)/],
  ["s-0008", /signed by a key that the root no longer has; keeps running/],
  ["s-0009", /below epoch 2 of its delegation; keeps running/],
  ["s-0012", /newer than 1\.2\.0 of run pos-2f81c0/],
  ["s-0014", /s-0014\s+retired/],
  ["s-0017", /gets no new versions\s+its site record is not valid under root 3/],
  ["s-0020", /refused kiosk \w+\s+1 of 2 required signatures by bundles kiosk/],
];
