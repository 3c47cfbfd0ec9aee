/** The import rules, as a function over source texts. `WHY` has the reason for each rule. */
export interface Source {
  /** From the root of the tree, forward slashes. */
  path: string;
  text: string;
}

export interface Breach {
  path: string;
  rule: keyof typeof WHY;
  words: string;
}

export const WHY = {
  "two-programs": "the agent shares only protocols with the others; common code is in shared/",
  "hub-never-signs": "cli/ holds the signer, and the hub cannot author content",
  "common-only": "cli/ and hub/common/ know nothing of the hub but hub/common/",
  "shared-alone": "shared/ is used by both programs and depends on neither",
  "browser-safe": "the web page bundles these files of shared/",
  layers: "a module imports only modules before it, so that it can be read without the later ones",
  "adapters-at-the-edge": "only the wiring chooses adapters, so that tests can replace them",
  "pure-is-pure": "a decision without clock, randomness and I/O can be replayed and simulated",
  "ui-is-light": "the page runs in a browser and uses only the API contract, the findings and the texts",
  "releases-in-one-place": "code asks shared/features.ts what a peer can do, and only converters name a release",
  "no-default-exports": "a thing has one name everywhere",
  "no-barrels": "an import says where a thing lives",
  "no-cycles": "files in a cycle cannot be read one after the other",
} as const;

/**
 * The modules of each program. A module imports only modules before it, types included. A single
 * file that is listed counts as a module.
 */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
  shared:
    "files documents process output database yaml kubernetes messages http config crypto verify source images render".split(
      " ",
    ),
  agent: (
    "kube rights secrets store adopt observe checks logs crashes network images sources plan hold identity apply target " +
    "dry-run hub-link status join operations repair actions reconcile process failover upgrade install cli"
  ).split(" "),
  "hub/common": "audit grants contract texts findings repository waves tls mirror".split(" "),
  cli: (
    "bundle-version.ts chart-commands.ts error-details.ts relative-path.ts system-authorities.ts help run-process.ts output context.ts private-folder.ts " +
    "old-releases git sign login hub-client.ts build sops policies repositories images inspect publish join release doctor init " +
    "secrets apply import completion commands command-list.ts program.ts"
  ).split(" "),
  hub: (
    "tls broker fleet joins preview rollout crashes audit people store sending repository " +
    "mirror standby assignments views admin commit-status messages metrics engine alerts http process ui"
  ).split(" "),
};

/** The folders of `hub/rollout` are layers too. The files directly in it come last. */
const ROLLOUT_LAYERS = "model status facts desired progress requests gates retention".split(" ");

/**
 * Each converter in `hub/old-releases` follows the rules of the folder whose data it converts: it
 * has the same layer, and is pure if that folder is pure.
 */
const CONVERTS_FOR: Readonly<Record<string, string>> = {
  "old-agents.ts": "hub/fleet",
  "released-names.ts": "hub/rollout/status",
  "run-row.ts": "hub/store",
  "stored-names.ts": "hub/store",
  "released-fields.ts": "hub/views/findings",
  stores: "hub/engine",
};

/** Adapters of the ports: database, API server, broker, Git. */
const ADAPTER =
  /^(?:agent\/store\/(?!(?:store|outbox-limit|delete-old-versions)\.ts)|agent\/kube\/(?:connect|rest)|agent\/identity\/kube-backup|agent\/hub-link\/(?:mqtt|reconnect)|hub\/store\/(?!(?:store|roster|notice|alert-state)\.ts)|hub\/broker\/(?!bus\.ts)|shared\/source\/(?:git|directory|http-mirror|mirror(?!-layout|-files)))/;

/** Files that connect ports with adapters. */
const WIRING = /^(?:(?:agent|hub)\/main\.ts$|(?:agent\/)?cli\/|hub\/process\/|agent\/[^/]+\/open-[^/]+$)/;

/** Files that the web page may import. */
const BROWSER_SAFE = /^shared\/(?:[^/]+\.ts$|documents\/|messages\/|kubernetes\/)/;

/** Files whose functions depend on their arguments only. */
const PURE =
  /^(?:shared\/[^/]+\.ts$|shared\/(?:documents|messages|kubernetes|verify|render)\/|agent\/(?:target|plan)\/|agent\/failover\/lease-rules\.ts|agent\/checks\/[a-z]+-result\.ts|agent\/reconcile\/(?:progress|bundle-view|evaluate|transition|check-health)\.ts|agent\/logs\/select-logs\.ts|agent\/images\/(?!(?:image-(?:keeper|store|downloader)|download-image|serve-images|site-mirror|registry-probe|transfer-limit)\.ts)|agent\/observe\/(?!(?:live-state|live-pods|cron-runs|read-cause|kind-watch)\.ts)|agent\/hub-link\/(?:report|describe-jobs|irreversible-effects|waiting-on)\.ts|hub\/(?:fleet|rollout|crashes|preview)\/|hub\/audit\/|hub\/people\/(?:limit-|session\.ts|provider-claims)|hub\/assignments\/(?!outbox\.ts)|hub\/common\/(?!mirror\/|tls\/)|hub\/views\/(?:limited\/(?!limited-hub\.ts)|findings\/|dependency-states|fleet-view|site-view|run-view|snapshot)|hub\/commit-status\/commit-status\.ts|hub\/alerts\/(?:next-alerts|notification|problems)\.ts|hub\/metrics\/(?:fleet|finding|delivery|crash)-metrics\.ts|hub\/engine\/(?:decide|rollout-changes|process-messages)\.ts)/;

/** These files convert for old releases, or have a table or a format with their numbers. */
const NAMES_RELEASES =
  /^(?:shared\/(?:features|version|messages\/compression-dictionary)\.ts|agent\/hub-link\/for-hub\.ts|hub\/store\/(?:schema|store)\.ts|(?:cli|hub)\/old-releases\/)/;

const IMPURE: readonly (readonly [RegExp, string])[] = [
  [/\basync\b|\bawait\b/, "async"],
  [/["']node:/, "a Node module"],
  [/\bDate\.now\b|\bnew Date\(\)|\bperformance\./, "a clock"],
  [/\bMath\.random\b|\bcrypto\./, "randomness"],
  [/\bset(?:Timeout|Interval|Immediate)\b/, "a timer"],
  [/\bprocess\./, "process"],
  [/\bconsole\./, "console"],
];

export function breaches(sources: readonly Source[]): Breach[] {
  const graph = new Map(sources.map((source) => [source.path, importsOf(source)]));
  return [...sources.flatMap((source) => breachesOf(source, graph.get(source.path) ?? [])), ...cycles(graph)];
}

function breachesOf({ path: file, text }: Source, imports: readonly string[]): Breach[] {
  const found: Breach[] = [];
  const say = (rule: Breach["rule"], words: string) => found.push({ path: file, rule, words });
  const path = pathForRules(file);
  const { program, module } = placeOf(path);
  const layers = LAYERS[program] ?? [];
  for (const to of imports.map(pathForRules)) {
    if (to.startsWith("node:")) {
      if (BROWSER_SAFE.test(path)) say("browser-safe", "Node");
      continue;
    }
    const other = placeOf(to);
    if (program === "shared" && other.program !== "shared") say("shared-alone", to);
    if (program !== other.program && [program, other.program].includes("agent") && other.program !== "shared")
      say("two-programs", to);
    if (other.program === "cli" && program !== "cli") say("hub-never-signs", to);
    if ((program === "cli" || program === "hub/common") && other.program === "hub") say("common-only", to);
    if (BROWSER_SAFE.test(path) && !BROWSER_SAFE.test(to)) say("browser-safe", to);
    if ((module === "ui" || /^hub\/common\/(?:findings|texts)\//.test(path)) && !isForPage(to)) say("ui-is-light", to);
    if (ADAPTER.test(to) && !WIRING.test(path) && folderOf(path) !== folderOf(to)) say("adapters-at-the-edge", to);
    if (module === "rollout" && other.module === module && rolloutLayerOf(to) > rolloutLayerOf(path))
      say("layers", `${to}: it comes later in ROLLOUT_LAYERS`);
    if (program === other.program && module !== "" && other.module !== module) {
      if (other.module === "" ? to.endsWith("/main.ts") : layers.indexOf(other.module) > layers.indexOf(module))
        say("layers", `${to}: ${module} comes before ${other.module || "main.ts"}`);
    }
  }
  const isTopFile = program === "shared" || /\/(?:start|main|config)\.ts$/.test(path);
  if (module === "" ? !isTopFile : !layers.includes(module)) say("layers", "in no module of LAYERS");
  if (PURE.test(path)) {
    const code = withoutComments(text);
    for (const [pattern, words] of IMPURE) if (pattern.test(code)) say("pure-is-pure", words);
  }
  const [release] = /"0\.[1-9]\d*\.\d+"/.exec(withoutComments(text)) ?? [];
  if (release !== undefined && !NAMES_RELEASES.test(file)) say("releases-in-one-place", release);
  if (/^export default\b/m.test(text)) say("no-default-exports", "export default");
  if (/^export (?:\*|\{[^}]*\}) from\b/m.test(text)) say("no-barrels", "re-export");
  return found;
}

function pathForRules(path: string): string {
  return path.replace(/^hub\/old-releases(?=\/([^/]+))/, (folder, name: string) => CONVERTS_FOR[name] ?? folder);
}

/** The module is empty for a file directly in the folder of its program, unless it is listed. */
function placeOf(path: string): { program: string; module: string } {
  const [, program = "", module = "", slash] = /^(hub\/common|[^/]+)\/([^/]+)(\/)?/.exec(path) ?? [];
  return { program, module: slash !== undefined || LAYERS[program]?.includes(module) ? module : "" };
}

function rolloutLayerOf(path: string): number {
  const [, , folder = "", file] = path.split("/");
  return file === undefined ? ROLLOUT_LAYERS.length : ROLLOUT_LAYERS.indexOf(folder);
}

function isForPage(to: string): boolean {
  return /^hub\/(?:ui|common\/(?:contract|findings|texts))\//.test(to) || BROWSER_SAFE.test(to);
}

function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}

function withoutComments(text: string): string {
  return text.replaceAll(/\/\*[\s\S]*?\*\//g, "").replaceAll(/^\s*\/\/.*$/gm, "");
}

/** Static imports and re-exports, types too, and dynamic imports of a literal. */
function importsOf({ path, text }: Source): string[] {
  const code = withoutComments(text);
  const modules = code.matchAll(/["'](node:[^"']+)["']/g);
  const files = code.matchAll(
    /^(?:import|export)\s+(?:[^;"'=]*?\s*from\s*)?["'](\.[^"']*)["']|\bimport\(\s*["'](\.[^"']*)["']\s*\)/gm,
  );
  return [
    ...Array.from(modules, ([, name = ""]) => name),
    ...Array.from(files, ([, stated, dynamic]) => resolved(path, stated ?? dynamic ?? "")),
  ];
}

function resolved(from: string, target: string): string {
  const parts = folderOf(from).split("/");
  for (const step of target.split("/")) {
    if (step === "..") parts.pop();
    else if (step !== ".") parts.push(step);
  }
  return parts.join("/");
}

/** Type imports count, too. */
function cycles(graph: ReadonlyMap<string, readonly string[]>): Breach[] {
  const state = new Map<string, "open" | "done">();
  const found: Breach[] = [];
  const visit = (path: string, trail: readonly string[]): void => {
    if (state.get(path) === "done") return;
    if (state.get(path) === "open") {
      found.push({ path, rule: "no-cycles", words: [...trail.slice(trail.indexOf(path)), path].join(" -> ") });
      return;
    }
    state.set(path, "open");
    for (const to of graph.get(path) ?? []) if (graph.has(to)) visit(to, [...trail, path]);
    state.set(path, "done");
  };
  for (const path of graph.keys()) visit(path, []);
  return found;
}
