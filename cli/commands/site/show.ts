import { Command } from "commander";
import type { Crash } from "../../../hub/common/contract/crashes.ts";
import type { EventView } from "../../../hub/common/contract/fleet.ts";
import {
  type ActionView,
  type SiteDetails,
  type SiteObjectList,
  type SiteRow,
  siteDetails,
  siteObjectList,
} from "../../../hub/common/contract/site.ts";
import { crashingLabel, crashText, recentCrash } from "../../../hub/common/texts/crash-text.ts";
import { diskText, nodeState, siteFactRows } from "../../../hub/common/texts/facts-text.ts";
import { keptText } from "../../../hub/common/texts/kept-objects.ts";
import { CONDITION, CONNECTION, flagText, headText, podText } from "../../../hub/common/texts/labels.ts";
import { connectionProblems } from "../../../hub/common/texts/network-problems.ts";
import { networkRows, reconnectText } from "../../../hub/common/texts/network-text.ts";
import { shownCondition } from "../../../hub/common/texts/site-warnings.ts";
import { closestMatch } from "../../../shared/closest-match.ts";
import { AppError } from "../../../shared/errors.ts";
import { describeImages } from "../../../shared/messages/report.ts";
import { describeSuspension } from "../../../shared/messages/suspension.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { querySites } from "../../inspect/site-query.ts";
import { bundleText, causeOf, conditionOf, labelsOf } from "../../inspect/site-table.ts";
import { eventRow } from "../../output/event-row.ts";
import type { Cell } from "../../output/table.ts";
import { toned } from "../../output/tone.ts";
import { withHubOptions } from "../options.ts";

const SHOWN_EVENTS = 10;
/** This many objects of each bundle are shown. `-o json` shows all of them. */
const SHOWN_OBJECTS = 10;
/** This many Pods of each workload are shown. */
const SHOWN_PODS = 3;
const OBJECT_TONES = { healthy: "good", progressing: "moving", failed: "bad" } as const;
/** The details are optional, because a hub of version 0.1.0 does not send them. */
type Site = Omit<SiteRow, "bundles"> & Partial<Pick<SiteDetails, "record">> & { bundles: Bundle[] };
type KubeObject = SiteObjectList["bundles"][number]["objects"][number];
type Bundle = SiteRow["bundles"][number] &
  Partial<Pick<BundleDetails, "lastFailure" | "history" | "actions" | "actionsRefused">>;
type BundleDetails = SiteDetails["bundles"][number];

export function siteShowCommand(context: CliContext): Command {
  const command = new Command("show")
    .description("show what a site runs, what it should run and why it does not, and its last events")
    .argument("<site>");
  return withHubOptions(command).action(async (id: string, options: HubOptions & OutputOption) => {
    const hub = new HubClient(context, options);
    const site = await findSite(hub, id);
    const [{ events }, objects] = await Promise.all([hub.events({ site: id }), askForObjects(hub, id)]);
    const last = events.slice(0, SHOWN_EVENTS).toReversed();
    if (wantsData(options.output)) return context.printData({ ...site, objects, events: last });
    context.printDetails([
      ...siteRows(site),
      ...machineRows(site),
      ...site.bundles.flatMap((bundle) => bundleRows(bundle, site)),
    ]);
    if (objects !== null) {
      const rows = objectRows(objects, site);
      const heading = rows.length === 0 ? "no objects" : "objects:";
      context.print("", objects.missing === null ? heading : `no list of objects: ${objects.missing}`);
      context.printDetails(rows);
    }
    context.print("", last.length === 0 ? "no events" : "last events:");
    context.printDetails(last.map((event) => eventRow({ ...event, site: "" } satisfies EventView)));
  });
}

/** Throws `not-found` with a suggestion of the site that was probably meant. */
export async function findSite(hub: HubClient, id: string): Promise<Site> {
  try {
    return await hub.get(siteDetails, `/api/v1/sites/${encodeURIComponent(id)}`);
  } catch (error) {
    if (!(error instanceof AppError) || (error.code !== "not-found" && error.code !== "unsupported")) throw error;
    const sites = await querySites(hub, {});
    const site = sites.find((each) => each.id === id);
    if (site !== undefined) return site;
    const similar = closestMatch(
      id,
      sites.map((each) => each.id),
    );
    const fix = "see `skerry site ls`, also with --waiting";
    throw new AppError("not-found", `the hub has no site ${id}`, {
      fix: similar === undefined ? fix : `did you mean ${similar}? Else ${fix}`,
    });
  }
}

/** The hub has to ask the site. Returns null for a hub of version 0.1.0, which cannot do that. */
async function askForObjects(hub: HubClient, id: string): Promise<SiteObjectList | null> {
  try {
    return await hub.get(siteObjectList, `/api/v1/sites/${encodeURIComponent(id)}/objects`);
  } catch (error) {
    if (error instanceof AppError && error.code === "unsupported") return null;
    throw error;
  }
}

/** The hub lists the objects with a problem first. */
function objectRows({ bundles }: SiteObjectList, site: Site): Cell[][] {
  const crashOf = (name: string) => recentCrash(site.bundles.find(({ bundle }) => bundle === name)?.crashes);
  return bundles.flatMap(({ bundle, objects, more, podsMissing }) => [
    ...objects.slice(0, SHOWN_OBJECTS).flatMap((object) => [objectRow(object, crashOf(bundle)), ...podRows(object)]),
    ...moreRow("  ", objects.length + more - SHOWN_OBJECTS),
    ...(podsMissing === null ? [] : [["  Pods", `not all can be listed: ${podsMissing}`]]),
  ]);
}

function objectRow(object: KubeObject, crash: Crash | undefined): Cell[] {
  const { kind, namespace, name, health, reason, drift } = object;
  const text = [health, reason, drift].filter((part) => part !== null).join(": ");
  const tone = crashingLabel(object, crash)?.tone ?? (drift === null ? OBJECT_TONES[health] : "warn");
  return [`  ${kind} ${namespace === "" ? name : `${namespace}/${name}`}`, { text, tone }];
}

function podRows({ pods, morePods }: KubeObject): Cell[][] {
  const rows = pods.slice(0, SHOWN_PODS).map((pod): Cell[] => {
    const text = pod.reason === null ? podText(pod) : `${podText(pod)}: ${pod.reason}`;
    return [`    Pod ${pod.name}`, { text, tone: OBJECT_TONES[pod.health] }];
  });
  return [...rows, ...moreRow("    ", pods.length + morePods - SHOWN_PODS)];
}

function moreRow(indent: string, count: number): Cell[][] {
  return count > 0 ? [[`${indent}and ${count} more`, ""]] : [];
}

function siteRows(site: Site): Cell[][] {
  const { id, connection, lastHeard, agent, held, barred, record } = site;
  const [head, cause] = [headText(site), causeOf(site)];
  return [
    ["site", id],
    ...Object.entries({
      name: site.displayName,
      address: site.address,
      hostname: record?.hostname,
      "serial number": record?.serial,
    }).flatMap(([title, text]) => (text === undefined ? [] : [[title, text]])),
    ["labels", labelsOf(site) || "none"],
    ["condition", toned(conditionOf(site), CONDITION[shownCondition(site)].tone)],
    ...(cause === null || cause === held || isBehindText(site, cause) ? [] : [["cause", cause]]),
    ...(site.facts?.warnings ?? []).flatMap(({ message: text }) =>
      text === cause ? [] : [["warning", { text, tone: "warn" as const }]],
    ),
    ...(site.behind ?? []).flatMap(({ message, next }) => [
      ["behind", { text: message, tone: "warn" as const }],
      ...(next === null ? [] : [["", next]]),
    ]),
    ["connection", `${CONNECTION[connection]}${lastHeard === null ? "" : `, last heard ${lastHeard}`}`],
    ...(site.reconnectSeconds === undefined ? [] : [["warning", toned(reconnectText(site.reconnectSeconds), "warn")]]),
    ...networkRows(site),
    ...connectionProblems(site).map(({ next }) => ["to do", toned(next, "warn")]),
    ["agent", agent ?? "unknown"],
    ...(record === undefined
      ? []
      : [["site record", `${record.number}, for the bundles ${record.bundles.join(", ")}`]]),
    ...(held === null ? [] : [["held", held]]),
    ...(site.suspended ?? []).map((each) => ["suspended", { text: describeSuspension(each), tone: "warn" as const }]),
    ...(site.kept ?? []).map((each) => ["kept", keptText(each)]),
    ...(barred === null ? [] : [["gets nothing new", barred]]),
    ...(head === null ? [] : [["versions", head]]),
  ];
}

function machineRows({ facts }: Site): Cell[][] {
  if (facts === undefined) return [];
  const nodes = facts.nodes.flatMap((node): Cell[][] => [
    ["node", `${node.name}, ${nodeState(node)}, disk ${diskText(node.diskFree)}`],
    ["", `Kubernetes ${node.kubernetes}, ${node.os}, kernel ${node.kernel}, ${node.architecture}`],
  ]);
  return [["", ""], ...nodes, ...siteFactRows(facts)];
}

/** Such a text has a row of its own, which also says what to do. */
function isBehindText({ behind = [] }: Site, text: string): boolean {
  return behind.some(({ message }) => message === text);
}

function bundleRows(bundle: Bundle, site: Site): Cell[][] {
  const { state, since, objects, images, why, flags, epoch, lastFailure, history = [], actions = [] } = bundle;
  const before = history.find(({ until }) => until !== null);
  return [
    ["", ""],
    ["bundle", `${bundleText(bundle)}, ${state}${since === null ? "" : ` since ${since}`}`],
    ...(why === null || isBehindText(site, why) ? [] : [["  why not", { text: why, tone: "bad" as const }]]),
    ...(objects === null
      ? []
      : [["  objects", `${objects.healthy} of ${objects.total} healthy, ${objects.drifted} changed by others`]]),
    ...crashRows(bundle),
    ...(images === undefined || why?.includes(images.message) ? [] : [["  images", describeImages(images)]]),
    ...flags.map((flag) => ["  note", flagText(flag, epoch)]),
    ...(lastFailure == null ? [] : [["  last failure", failureText(lastFailure)]]),
    ...(before === undefined ? [] : [["  ran before", `${before.version ?? before.digest} until ${before.until}`]]),
    ...actions.map((action) => ["  action", actionText(action)]),
    ...(bundle.actionsRefused === undefined ? [] : [["  note", `no action can start: ${bundle.actionsRefused}`]]),
  ];
}

function crashRows({ crashes }: Bundle): Cell[][] {
  if (crashes === undefined || (crashes.total === 0 && crashes.last === undefined)) return [];
  const { total, lastDay, last } = crashes;
  const counts = `${lastDay} in the last day, ${total} with this version`;
  return [
    ["  crashes", lastDay === 0 ? counts : toned(counts, "warn")],
    ...(last ? [["  last crash", `${last.at}${last.version ? ` with ${last.version}` : ""}: ${crashText(last)}`]] : []),
  ];
}

function actionText({ name, description, parameters }: ActionView): string {
  const options = Object.entries(parameters).map(([key, { enum: values, default: usual }]) => {
    const option = `--param ${key}=${(values ?? [usual ?? "VALUE"]).map((value) => shellLine(String(value))).join("|")}`;
    return usual === undefined ? option : `[${option}]`;
  });
  return [name, ...options].join(" ") + (description === undefined ? "" : `: ${description}`);
}

function failureText({ at, version, code, object, message }: NonNullable<BundleDetails["lastFailure"]>) {
  return [`${at} with ${version ?? "an unknown version"}`, code, object, message]
    .filter((part) => part !== null)
    .join(": ");
}
