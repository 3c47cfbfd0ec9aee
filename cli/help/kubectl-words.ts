import { AppError } from "../../shared/errors.ts";

/**
 * Maps each resource that `get`, `list` and `describe` accept to two commands: the first lists all
 * items, and the second shows a single item.
 */
const RESOURCES: Readonly<Record<string, readonly [all: string, one: string]>> = {
  site: ["site ls", "site show"],
  cluster: ["site ls", "site show"],
  rollout: ["rollout ls", "rollout status"],
  bundle: ["bundle ls", "bundle ls"],
  secret: ["secret ls", "secret ls"],
  event: ["fleet events", "fleet events --site"],
};

/** Maps what a person may type to the `skerry` command with the same meaning. */
const SYNONYMS: Readonly<Record<string, string>> = {
  status: "fleet status",
  events: "fleet events",
  logs: "site logs",
  undo: "rollout revert",
  version: "--version",
  "rollout undo": "rollout revert",
  "rollout show": "rollout status",
  "rollout describe": "rollout status",
  "site undo": "site revert",
  "site status": "site show",
  "site describe": "site show",
  "bundle describe": "bundle show",
  ...Object.fromEntries(
    ["site", "rollout", "bundle", "secret", "join", "audit"].map((noun) => [`${noun} list`, `${noun} ls`]),
  ),
};

/** No single `skerry` command matches these kubectl commands, so an error says what to use. */
const ADVICE: Readonly<Record<string, string>> = {
  "apply -f": "sites apply only signed bundles: change the files in bundles/NAME, and run `skerry release NAME`",
  delete: "use `skerry bundle remove NAME` for an application, or `skerry site retire SITE` for a site",
  restart: "use `skerry site restart SITE WORKLOAD --reason TEXT`",
  "rollout restart":
    "use `skerry site restart --selector LABELS WORKLOAD --reason TEXT` for Pods, " +
    "or `skerry rollout start NAME --records-only --reason TEXT` for new site records",
  diff: "use `skerry plan` or `skerry release NAME --dry-run`, or `skerry bundle diff` for two versions",
};

/**
 * Translates a kubectl-style command at the start of the arguments into a `skerry` command. Throws
 * `usage` with advice if there is no such command.
 */
export function fromKubectlWords(args: readonly string[]): readonly string[] {
  const [first = "", second = "", third] = args;
  if (first === "get" || first === "list" || first === "describe") {
    const resource = second.replace(/s$/, "");
    if (!Object.hasOwn(RESOURCES, resource)) {
      const known = Object.keys(RESOURCES).map((name) => `${name}s`);
      throw new AppError("usage", `\`skerry ${first}\` needs to know what to show`, {
        fix: `add one of ${known.join(", ")}`,
      });
    }
    const isOne = third !== undefined && !third.startsWith("-");
    return [...(RESOURCES[resource]?.[isOne ? 1 : 0].split(" ") ?? []), ...args.slice(2)];
  }
  if (first === "status" && /^\w/.test(second)) {
    throw new AppError("usage", "`skerry status` shows the whole fleet, and takes no name", {
      fix: "use `skerry rollout status NAME` or `skerry site show SITE`",
    });
  }
  for (const length of [2, 1]) {
    const typed = args.slice(0, length).join(" ");
    if (Object.hasOwn(SYNONYMS, typed)) return [...(SYNONYMS[typed]?.split(" ") ?? []), ...args.slice(length)];
    if (Object.hasOwn(ADVICE, typed))
      throw new AppError("usage", `there is no command \`skerry ${typed}\``, { fix: ADVICE[typed] ?? "" });
  }
  return args;
}
