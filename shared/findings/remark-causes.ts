/** These causes are remarks about a site. They do not change the site's state. */

import { describeDisk, HIGH_LOAD } from "../contract/messages/facts.ts";
import type { BundleFlag } from "../contract/messages/report.ts";
import { describeScaled, type ScaledWorkload, scaleBackCommand } from "../contract/messages/scaled-workloads.ts";
import { describeSuspension, type ReportedSuspension } from "../contract/messages/suspension.ts";
import { formatDuration } from "../format-duration.ts";
import { command } from "../texts/behind-reasons.ts";
import { clockText } from "../texts/facts-text.ts";
import { flagText, type Release, targetName } from "../texts/labels.ts";
import { RECONNECT_ADVICE, reconnectText } from "../texts/network-text.ts";
import { atTime, formatTime, withLocalTimes } from "../texts/time-text.ts";
import { type SiteRow, siteRow } from "./cause.ts";
import { type Crashes, crashesText, nameOf, releaseStep } from "./site-causes.ts";

/** `node` is null for the volume of the agent. `free` is a percentage. */
type Disk = { node: string | null; free: number };

/** `isNew` is true if the site had none of these failures before its version. */
export type HiddenFailures = Required<Crashes> & { isNew: boolean };

function scaledRow(severity: "warning" | "notice", label: string, verb: string): SiteRow<ScaledWorkload> {
  return {
    severity,
    label,
    what: ({ facts }) => describeScaled(facts),
    title: ({ sites, first }) => `Somebody has ${verb} a workload of ${first.bundle} at ${sites}`,
    differsBySite: true,
    next: ({ first }) =>
      `To give the number back to the bundle, run \`${scaleBackCommand(first.facts)}\` at ${first.site}.`,
  };
}

export const REMARK_CAUSES = {
  barred: siteRow({
    severity: "error",
    label: "blocked",
    delaysBundles: true,
    what: () => "gets no new versions",
    title: ({ sites, either }) => `${sites} ${either("gets", "get")} no new versions`,
  }),
  disk: siteRow<{ disks: Disk[] }>({
    severity: "warning",
    label: "disk nearly full",
    alert: "disk",
    what: ({ facts }) =>
      facts.disks
        .map(
          ({ node, free }) =>
            `the disk of ${node ? `node ${node}` : "the agent"} is nearly full: ${describeDisk(free)}`,
        )
        .join(", "),
    title: ({ sites, either, findings }) => {
      const steps = new Set(findings.flatMap(({ facts }) => facts.disks.map(({ free }) => free)));
      const range = describeDisk(Math.min(...steps), Math.max(...steps));
      return `The ${either("disk", "disks")} of ${sites} ${either("is", "are")} nearly full (${range})`;
    },
  }),
  memory: siteRow<{ nodes: string[] }>({
    severity: "warning",
    label: "memory nearly full",
    alert: { afterMinutes: 30 },
    what: ({ facts }) => `${HIGH_LOAD} % or more of the memory of node ${facts.nodes.join(" and ")} is used`,
    title: ({ sites }) => `The memory is nearly full at ${sites}`,
    next: () => "Applications there get slow, or are killed. Restart the one that has grown, or add memory.",
  }),
  processor: siteRow<{ nodes: string[] }>({
    severity: "normal",
    label: "busy processor",
    what: ({ facts }) => `the processor of node ${facts.nodes.join(" and ")} is very busy, so applications may be slow`,
    title: ({ sites }) => `The processor is very busy at ${sites}`,
  }),
  clock: siteRow<{ seconds: number }>({
    severity: "warning",
    label: "wrong clock",
    alert: "clock",
    what: ({ facts }) => `its clock is ${clockText(facts.seconds)}`,
    title: ({ sites }) => `The clock is wrong at ${sites}`,
    differsBySite: true,
    next: () => "Check the time synchronization at the site.",
  }),
  "kube-certificate": siteRow<{ until: string; hasEnded: boolean }>({
    severity: "warning",
    label: "certificate ends",
    alert: "kubeCertificate",
    what: ({ facts }, now) =>
      `a certificate of its API server or kubelets ${facts.hasEnded ? "ended" : "ends"} ${atTime(facts.until, now)}`,
    title: ({ sites, findings }) => {
      const ended = findings.filter(({ facts }) => facts.hasEnded).length;
      if (ended === 0) return `A certificate of Kubernetes ends soon at ${sites}`;
      return `A certificate of Kubernetes has ended${ended < findings.length ? " or ends soon" : ""} at ${sites}`;
    },
    differsBySite: true,
    next: () => "Renew the certificates. With k3s, restart k3s on each node, servers first.",
  }),
  /** The alert for offline sites has long been sent, so this cause sends none. */
  "long-offline": siteRow({
    severity: "warning",
    label: "offline for a week",
    what: () => "has been away for more than a week",
    title: ({ sites, either }) => `${sites} ${either("has", "have")} been offline for more than a week`,
  }),
  held: siteRow({
    severity: "warning",
    label: "held from the hub",
    delaysBundles: true,
    what: () => "updates are held",
    title: ({ sites, either }) => `${sites} ${either("is", "are")} held from the hub`,
    next: ({ first }) => `To end a hold, run ${command(`site release ${first.site}`)}.`,
    steps: releaseStep,
  }),
  "held-at-site": siteRow({
    severity: "normal",
    label: "held at the site",
    delaysBundles: true,
    what: () => "updates are held",
    title: ({ sites }) => `People hold updates back at ${sites}`,
  }),
  owner: siteRow<Release & { waitsFor: "approval" | "window" }>({
    severity: "normal",
    label: "waits for its owner",
    delaysBundles: true,
    what: (found) => `${nameOf(found)} waits for the owner's ${found.facts.waitsFor}`,
    title: ({ sites, either, first }) => `${first.bundle} waits for the ${either("owner", "owners")} of ${sites}`,
    differsBySite: true,
  }),
  suspended: siteRow<ReportedSuspension>({
    severity: "warning",
    label: "suspended",
    delaysBundles: true,
    what: ({ facts }, now) => withLocalTimes(describeSuspension(facts), now),
    title: ({ sites, first, findings }) =>
      findings.every(({ facts }) => facts.by === "trial")
        ? `A change of ${first.bundle} is being tried at ${sites}`
        : `${first.bundle ?? "Every bundle"} is suspended at ${sites}`,
    differsBySite: true,
  }),
  withheld: siteRow({
    severity: "warning",
    label: "updates withheld",
    what: ({ since = "" }, now) => `updates may be withheld since ${formatTime(since, now)}`,
    title: ({ sites }) => `${sites} may not see the newest versions`,
  }),
  flagged: siteRow<{ flag: BundleFlag; epoch: number | null }>({
    severity: "warning",
    label: "no longer accepted",
    what: ({ bundle, facts }) => `${bundle}: ${flagText(facts.flag, facts.epoch)}`,
    title: ({ sites, either, first }) =>
      `${sites} ${either("runs", "run")} a version of ${first.bundle} that the root no longer accepts`,
    differsBySite: true,
  }),
  ahead: siteRow<Release & { run: string }>({
    severity: "warning",
    label: "ahead",
    what: ({ bundle, facts }) =>
      `keeps its version of ${bundle}, which is newer than ${targetName(facts)} of run ${facts.run}`,
    title: ({ sites, either, first }) =>
      `${sites} ${either("keeps", "keep")} a newer version of ${first.bundle} than ${targetName(first.facts)}`,
  }),
  crashed: siteRow<Crashes>({
    severity: "normal",
    label: "crashed in the last day",
    what: crashesText,
    title: ({ sites, first }) => `${first.bundle} has crashed at ${sites}`,
  }),
  /**
   * No object's health shows a failed Job of a CronJob, an eviction, or the Pods of an operator.
   */
  "hidden-failures": siteRow<HiddenFailures>({
    severity: "warning",
    label: "failed Jobs or Pods",
    what: (found, now) => `${crashesText(found, now)}${found.facts.isNew ? ". That began with this version" : ""}`,
    title: ({ sites, first }) => `Jobs or Pods of ${first.bundle} have failed at ${sites}`,
    differsBySite: true,
    next: ({ first }) => `To see the log, run \`skerry site logs ${first.site} --crashed\`.`,
  }),
  "scaled-to-zero": scaledRow("warning", "scaled to zero", "stopped"),
  scaled: scaledRow("notice", "scaled by hand", "scaled"),
  "offline-reverted": siteRow<Release>({
    severity: "warning",
    label: "offline with a reverted version",
    alert: { afterMinutes: 60 },
    what: (found) => `went offline with ${nameOf(found)}, which was reverted`,
    title: ({ sites, first }) => `${sites} went offline with ${nameOf(first)}, which was reverted`,
    next: ({ first }) =>
      `A site rolls back when it connects. If the version has cut it off, somebody must run \`skerry-agent adopt --back ${first.bundle}\` at the site.`,
  }),
  restarting: siteRow<{ seconds: number }>({
    severity: "warning",
    label: "restarting often",
    alert: { afterMinutes: 30 },
    what: ({ facts }) => `its agent starts again about every ${formatDuration(facts.seconds)}`,
    title: ({ sites, either }) => `${sites} ${either("keeps", "keep")} restarting`,
    differsBySite: true,
    next: ({ first }) =>
      `Each restart begins a soak again. To see what changed before the first one, run \`skerry site show ${first.site}\`.`,
  }),
  reconnecting: siteRow<{ seconds: number }>({
    severity: "warning",
    label: "reconnecting often",
    what: ({ facts }) => reconnectText(facts.seconds),
    title: ({ sites, either }) => `${sites} ${either("reconnects", "reconnect")} all the time`,
    differsBySite: true,
    next: () => RECONNECT_ADVICE,
  }),
  "images-need-set-up": siteRow({
    severity: "warning",
    label: "network problem",
    delaysBundles: true,
    what: () => "cannot download images",
    title: ({ sites, first }) => `A node cannot get the images of ${first.bundle} at ${sites}`,
    next: () => "Somebody must set up the node at the site. The update then continues by itself.",
  }),
  "images-need-disk-space": siteRow({
    severity: "warning",
    label: "waits for disk space",
    delaysBundles: true,
    what: () => "cannot download images",
    title: ({ sites, either, first }) =>
      `${sites} ${either("waits", "wait")} for disk space to download ${first.bundle}`,
    next: ({ first }) =>
      `Free space on the disk. If the update does not go on within minutes, run ${command(`site retry ${first.site}`)}.`,
  }),
  cordoned: siteRow({
    severity: "warning",
    label: "cordoned",
    delaysBundles: true,
    what: () => "has no node that accepts a new Pod",
    title: ({ sites, either, first }) =>
      `${sites} ${either("waits", "wait")} to update ${first.bundle}, because a node is cordoned or tainted`,
    next: () => "The update starts by itself when the node accepts Pods again.",
  }),
  "agent-too-old": siteRow<{ agent: string; needed: string }>({
    severity: "warning",
    label: "agent must be upgraded",
    what: ({ facts }) => `its agent ${facts.agent} must be upgraded to ${facts.needed} or newer`,
    title: ({ sites }) => `The agent is too old for this hub at ${sites}`,
    differsBySite: true,
    next: () =>
      "Such a site keeps running, but may refuse its assignments. Roll out a new version of the bundle `agent`. If the site does not take it, run `skerry-agent install` there.",
  }),
  "settings-given-up": siteRow({
    severity: "warning",
    label: "network problem",
    what: () => "has given up its signed network settings for now",
    title: ({ sites }) => `The signed network settings do not work at ${sites}`,
    next: () => "Correct the settings with `skerry network set`, or remove them with `skerry network reset`.",
  }),
  "proxy-failed": siteRow({
    severity: "warning",
    label: "network problem",
    what: () => "connected without its proxy",
    title: ({ sites }) => `The proxy has failed at ${sites}`,
    next: () => "Ask the site's network team to repair the proxy, or change it with `skerry network set --proxy`.",
  }),
  /** A loss can be intended, and its run has already asked a person. */
  loss: siteRow({
    severity: "notice",
    label: "lost in an update",
    what: ({ bundle }) => `has lost something in an update of ${bundle}`,
    title: ({ sites, either, first }) =>
      `${sites} ${either("has", "have")} lost something in an update of ${first.bundle}`,
  }),
  kept: siteRow({
    severity: "notice",
    label: "kept after a removal",
    what: ({ bundle }) => `keeps an object of ${bundle}`,
    title: ({ sites, either, first }) =>
      `${sites} ${either("keeps", "keep")} objects that ${first.bundle} no longer has`,
  }),
};
