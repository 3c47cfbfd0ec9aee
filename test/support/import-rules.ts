import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";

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
  "cli-without-hub": "skerry talks to a hub of any release, so it knows only the API; common code is in shared/",
  "agent-is-light": "these modules of shared/ are about the whole fleet, and an agent knows only its site",
  "public-files": "a module can change the files that modules.yaml does not list without a look at other modules",
  "shared-alone": "shared/ is used by both programs and depends on neither",
  "browser-safe": "the web page bundles these files of shared/",
  layers: "a module imports only modules before it, so that it can be read without the later ones",
  "adapters-at-the-edge": "only the wiring chooses adapters, so that tests can replace them",
  "pure-is-pure": "a decision without clock, randomness and I/O can be replayed and simulated",
  "ui-is-light": "the page runs in a browser and uses only the API contract, the findings and the texts",
  "releases-in-one-place":
    "no code exists for an old program: only migrations and the table for minAgent name a release",
  "no-default-exports": "a thing has one name everywhere",
  "no-barrels": "an import says where a thing lives",
  "no-cycles": "files in a cycle cannot be read one after the other",
} as const;

/** The public files of each module of each program, as the program's `modules.yaml` lists them. */
const MODULES = ["shared", "agent", "hub", "cli"].map((program) => {
  const text = readFileSync(join(import.meta.dirname, "../..", program, "modules.yaml"), "utf8");
  return [program, load(text) as Record<string, string[]>] as const;
});

/**
 * The modules of each program. A module imports only modules before it, types included. A single
 * file that is listed counts as a module.
 */
export const LAYERS: Readonly<Record<string, readonly string[]>> = Object.fromEntries(
  MODULES.map(([program, modules]) => [program, Object.keys(modules)]),
);

const PUBLIC_FILES = new Set(
  MODULES.flatMap(([program, modules]) =>
    Object.entries(modules).flatMap(([module, files]) => files.map((file) => `${program}/${module}/${file}`)),
  ),
);

/** The modules of `shared/` from `audit` on serve only the hub and `skerry`. */
const FLEET_MODULES = LAYERS.shared?.slice(LAYERS.shared.indexOf("audit")) ?? [];

/** The folders of `hub/rollout` are layers too. The files directly in it come last. */
const ROLLOUT_LAYERS = "model status facts desired progress requests gates retention".split(" ");

/** Adapters of the ports: database, API server, broker, Git. */
const ADAPTER =
  /^(?:agent\/store\/(?!(?:store|outbox-limit|delete-old-versions)\.ts)|agent\/kube\/(?:connect|rest)|agent\/identity\/kube-backup|agent\/hub-link\/(?:mqtt|reconnect)|hub\/store\/(?!migrations\/|(?:store|roster|notice|alert-state)\.ts)|hub\/broker\/(?!bus\.ts)|shared\/source\/(?:git|directory|http-mirror|mirror(?!-layout|-files)))/;

/** Files that connect ports with adapters. */
const WIRING = /^(?:(?:agent|hub)\/main\.ts$|(?:agent\/)?cli\/|hub\/process\/|agent\/[^/]+\/open-[^/]+$)/;

/** Files that the web page may import. */
const BROWSER_SAFE = /^shared\/(?:[^/]+\.ts$|documents\/|messages\/|kubernetes\/)/;

/** Files whose functions depend on their arguments only. */
const PURE =
  /^(?:shared\/[^/]+\.ts$|shared\/(?:documents|messages|kubernetes|verify|render)\/|agent\/(?:target|plan)\/|cli\/(?:plan|checks)\/|agent\/failover\/lease-rules\.ts|agent\/checks\/[a-z]+-result\.ts|agent\/reconcile\/(?:progress|bundle-view|evaluate|transition|check-health)\.ts|agent\/logs\/select-logs\.ts|agent\/images\/(?!(?:image-(?:keeper|loop|store|downloader)|download-image|serve-images|site-mirror|registry-probe|node-disks|disk-(?:meter|cleaner)|transfer-limit|brought-images|images-in-use|room-maker|cleanup\/(?:main|containerd|free-room))\.ts)|agent\/observe\/(?!(?:live-state|live-pods|cron-runs|read-cause|read-volume-error|kind-watch)\.ts)|agent\/hub-link\/(?:report|describe-jobs|irreversible-effects|waiting-on)\.ts|hub\/(?:fleet|rollout|crashes|preview)\/|hub\/audit\/|hub\/people\/(?:limit-|session\.ts|provider-claims)|hub\/assignments\/(?!outbox\.ts)|shared\/(?:audit|grants|api|texts|findings|repository|waves)\/|hub\/views\/(?:limited\/(?!limited-hub\.ts)|findings\/|dependencies\/dependency-states|fleet\/fleet-view|sites\/(?:site-view|connection\.ts)|bundles\/delivery|runs\/run-view|snapshot)|hub\/commit-status\/commit-status\.ts|hub\/alerts\/(?:next-alerts|notification|problems)\.ts|hub\/metrics\/(?:fleet|finding|delivery|crash)-metrics\.ts|hub\/engine\/(?:decide|rollout-changes|process-messages)\.ts)/;

/** These files migrate the data of old releases, or have a table or a format with their numbers. */
const NAMES_RELEASES =
  /^(?:shared\/(?:features|version|api\/releases|messages\/compression-dictionary)\.ts|hub\/first-start\/|hub\/store\/(?:migrations\/|store\.ts))/;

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
  const found = sources.flatMap(({ path, text }) => {
    const imports = (graph.get(path) ?? []).map(withoutGroup);
    return breachesOf({ path: withoutGroup(path), text }, imports).map((breach) => ({ ...breach, path }));
  });
  return [...found, ...cycles(graph)];
}

/**
 * The folders `features` and `contract` only group modules. The rules, and the patterns above, name
 * a file by its program and its module.
 */
function withoutGroup(path: string): string {
  return path.replace(/^(\w+)\/(?:features|contract)\//, "$1/");
}

/** Returns the features that each file of the core imports, for the files that import any. */
export function importedFeatures(sources: readonly Source[]): Record<string, string[]> {
  const core = sources.filter(({ path }) => !path.includes("/features/"));
  const entries = core.map((source) => {
    const features = importsOf(source).flatMap((to) => /^\w+\/features\/([^/]+)\//.exec(to)?.[1] ?? []);
    return [source.path, [...new Set(features)].toSorted()] as const;
  });
  return Object.fromEntries(entries.filter(([, features]) => features.length > 0));
}

function breachesOf({ path, text }: Source, imports: readonly string[]): Breach[] {
  const found: Breach[] = [];
  const say = (rule: Breach["rule"], words: string) => found.push({ path, rule, words });
  const { program, module } = placeOf(path);
  const layers = LAYERS[program] ?? [];
  for (const to of imports) {
    if (to.startsWith("node:")) {
      if (BROWSER_SAFE.test(path)) say("browser-safe", "Node");
      continue;
    }
    const other = placeOf(to);
    if (program === "shared" && other.program !== "shared") say("shared-alone", to);
    if (program !== other.program && [program, other.program].includes("agent") && other.program !== "shared")
      say("two-programs", to);
    if (other.program === "cli" && program !== "cli") say("hub-never-signs", to);
    if (program === "cli" && other.program === "hub") say("cli-without-hub", to);
    if (program === "agent" && other.program === "shared" && FLEET_MODULES.includes(other.module))
      say("agent-is-light", to);
    if (BROWSER_SAFE.test(path) && !BROWSER_SAFE.test(to)) say("browser-safe", to);
    if ((module === "ui" || /^shared\/(?:findings|texts)\//.test(path)) && !isForPage(to)) say("ui-is-light", to);
    if (ADAPTER.test(to) && !WIRING.test(path) && folderOf(path) !== folderOf(to)) say("adapters-at-the-edge", to);
    if (module === "rollout" && other.module === module && rolloutLayerOf(to) > rolloutLayerOf(path))
      say("layers", `${to}: it comes later in ROLLOUT_LAYERS`);
    if (program === other.program && module !== "" && other.module !== module) {
      if (other.module === "" ? to.endsWith("/main.ts") : layers.indexOf(other.module) > layers.indexOf(module))
        say("layers", `${to}: ${module} comes before ${other.module || "main.ts"}`);
    }
  }
  for (const to of imports) {
    if (entersModule(path, to) && !PUBLIC_FILES.has(to)) say("public-files", to);
  }
  const isTopFile = program === "shared" || /\/(?:start|main|config)\.ts$/.test(path);
  if (module === "" ? !isTopFile : !layers.includes(module)) say("layers", "in no module of LAYERS");
  if (PURE.test(path)) {
    const code = withoutComments(text);
    for (const [pattern, words] of IMPURE) if (pattern.test(code)) say("pure-is-pure", words);
  }
  const [release] = /"0\.[1-9]\d*\.\d+"/.exec(withoutComments(text)) ?? [];
  if (release !== undefined && !NAMES_RELEASES.test(path)) say("releases-in-one-place", release);
  if (/^export default\b/m.test(text)) say("no-default-exports", "export default");
  if (/^export (?:\*|\{[^}]*\}) from\b/m.test(text)) say("no-barrels", "re-export");
  return found;
}

/** Returns the files that a `modules.yaml` lists although no other module imports them. */
export function unusedPublicFiles(sources: readonly Source[]): string[] {
  const used = new Set(
    sources.flatMap((source) =>
      importsOf(source)
        .map(withoutGroup)
        .filter((to) => entersModule(withoutGroup(source.path), to)),
    ),
  );
  return [...PUBLIC_FILES].filter((file) => !used.has(file));
}

function entersModule(file: string, to: string): boolean {
  const [folder] = /^[^/:]+\/[^/]+\//.exec(to) ?? [];
  if (folderOf(file) === folderOf(to)) return false;
  return folder !== undefined && !file.startsWith(folder);
}

/** The module is empty for a file directly in the folder of its program, unless it is listed. */
function placeOf(path: string): { program: string; module: string } {
  const [, program = "", module = "", slash] = /^([^/]+)\/([^/]+)(\/)?/.exec(path) ?? [];
  return { program, module: slash !== undefined || LAYERS[program]?.includes(module) ? module : "" };
}

function rolloutLayerOf(path: string): number {
  const [, , folder = "", file] = path.split("/");
  return file === undefined ? ROLLOUT_LAYERS.length : ROLLOUT_LAYERS.indexOf(folder);
}

function isForPage(to: string): boolean {
  return /^(?:hub\/ui|shared\/(?:api|findings|texts))\//.test(to) || BROWSER_SAFE.test(to);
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
