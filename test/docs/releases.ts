import { type Feature, SINCE } from "../../shared/features.ts";
import { isAtLeast } from "../../shared/semver.ts";
import { markdown, table } from "./reference.ts";

export const RELEASES_TITLE = "What needs which release";

type Row = readonly [needs: string, feature: string];

const BOTH = "hub and agents";
const ALL = "hub, `skerry` and agents";

/** Each feature of `shared/features.ts` needs a row here. */
const FEATURES: Record<Feature, Row> = {
  variablesInKeys: ["agents", "variables in the keys of an object"],
  namespaceAfterEncryption: ["agents", "a namespace that the build adds to an encrypted object"],
  objectLists: [BOTH, "the list of a site's objects"],
  checks: [BOTH, "application checks in `bundle.yaml`"],
  logs: [BOTH, "`logs` in `bundle.yaml`"],
  removingPatches: ["agents", "patches that remove an object"],
  news: [BOTH, "the hub tells sites of new versions, and announces its own release"],
  emergencyLane: [
    BOTH,
    "an emergency run lifts the [limits for images](../bundles/image-mirror.md#limit-the-downloads)",
  ],
  folderFromStdin: ["the agent", "`adopt` for an agent in a Pod"],
  repair: [BOTH, "`repair` in `bundle.yaml`"],
  secretVariables: [BOTH, "`secretVariables` in `bundle.yaml`"],
  earlyDefaultPhase: ["agents", "a phase without `objects` that is not the last one"],
  restartOnChange: ["agents", "`restartOnChange`, which older agents ignore"],
  machineFacts: [BOTH, "the [facts of machines](../operate/machines.md)"],
  rerunOnSecretChange: ["agents", "`rerunOnSecretChange`"],
  encodings: ["agents", "encodings of variables"],
  endOfWindow: [BOTH, "offline sites respect the end of their [window](rollout-rules.md#pace-windows-and-order)"],
  repeatedDryRuns: [BOTH, "a retry repeats a site's dry run"],
  actions: [BOTH, "`actions` in `bundle.yaml`"],
  ignoredDigests: [BOTH, "`only: digest`, which `skerry import` writes"],
  networkSettings: ["agents", "[network settings](../sites/network.md) in a site record"],
  movedObjects: ["agents", "objects that move to another bundle"],
  crashes: [BOTH, "sites [count crashes](../operate/crashes.md)"],
  pauseForCrashes: [
    "the hub, and `skerry` for everyone who uses the repository, also in pipelines",
    "`crashes` in a rollout file. `skerry import` writes it, and `skerry release` unless it sees an older hub",
  ],
  exclusiveRollouts: [
    "the hub, and `skerry` for everyone who releases that bundle",
    "`exclusive` in a rollout file, which `skerry bundle remove --selector` writes",
  ],
  furtherCrashes: [BOTH, "failed Jobs of CronJobs, evictions and the Pods of operators count as crashes"],
  drives: [BOTH, "`skerry drive`"],
  restoredObjects: [BOTH, "a site keeps a removed HelmChart that has data, and undoes takeovers and `recreate`"],
  earlierRecords: [BOTH, "drives bring earlier site records"],
  guardedReinstalls: ["agents", "a site keeps the [data](update-rules.md#data) of a renamed HelmRelease"],
  hubCheck: [ALL, "a [health check](../bundles/health.md) of the connection to the hub"],
  revertedVersions: [BOTH, "a site's status says that its version was reverted"],
  nodeLoad: [BOTH, "the facts of a node include its use of memory and processor"],
  losses: [BOTH, "a run pauses for [losses](rollout-rules.md#losses)"],
  auditorRole: ["hub and `skerry`", "the role `auditor`, which an older `skerry` shows as a viewer"],
  guardedCharts: ["agents", "a site keeps k3s from reinstalling a chart with data, and checks the Services of charts"],
  pastVersions: [BOTH, "a site can roll back to earlier versions with their site records"],
};

/** No program asks its peer for these features, so `shared/features.ts` does not have them. */
const OTHERS: readonly (readonly [release: string, ...Row])[] = [
  ["0.2.0", "agents", "a hub with `tls`, an MQTT cluster, and upgrades of agents through a bundle"],
  ["0.3.0", ALL, "`rights` in the root"],
  ["0.4.0", "agents", "[failover to another node](../sites/nodes.md), which older agents ignore"],
  ["0.6.0", BOTH, "`approveTakeover`, which `skerry import` writes"],
  [
    "0.6.0",
    "`skerry` of each signer",
    "[`skerry-policies.yaml`](../bundles/policies.md#settings). `skerry` 0.5.0 ignores the file, and reads `policies/`",
  ],
  ["0.8.0", BOTH, "`owner` in the agent's configuration, which an older agent refuses"],
  [
    "0.8.0",
    "`skerry` of each signer",
    "signers whose clones have different addresses, or whose tools have different versions",
  ],
  ["0.9.0", BOTH, "a lost volume claim pauses a run"],
  ["0.9.0", "`skerry`, also in the pipeline", "`skerry plan` and `skerry apply`"],
  ["0.10.0", "agents", "a site [makes room](update-rules.md#room-for-a-pod) for a rollback"],
  [
    "0.10.0",
    "`skerry` for everyone who builds these bundles, also in the pipeline",
    "files that bundles share, and `skerry apply --catch-up`",
  ],
  ["0.11.0", "agents", "a revert [undoes a change](update-rules.md#after-a-failed-version) as a rollback does"],
  ["0.12.0", "hub and `skerry`", "`skerry revert`"],
  ["0.12.0", "`skerry` for everyone who builds the bundle, also in the pipeline", "an age as `floor`, such as `30d`"],
];

export function releasesPage(): string {
  const all = [...Object.entries(FEATURES).map(([name, row]) => [SINCE[name as Feature], ...row] as const), ...OTHERS];
  const rows = Array.from(Map.groupBy(all, ([release, needs]) => `${release} ${needs}`).values(), (same) => {
    const [release = "", needs = ""] = same[0] ?? [];
    return [release, needs, same.map(([, , feature]) => feature).join("; ")] as const;
  });
  return markdown([
    `# ${RELEASES_TITLE}`,
    `Skerry refuses documents with unknown settings, so [upgrade](../upgrading.md) before you use these
features. \`skerry release\` asks the hub, and lists the sites whose agent is too old for a version.`,
    table(
      ["Release", "Needed by", "Features"],
      rows.toSorted(([a], [b]) => Number(isAtLeast(b, a)) - Number(isAtLeast(a, b))),
    ),
  ]);
}
