import { join } from "node:path";
import type { Command } from "commander";
import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { ROOT_MAX_BYTES, type RootDocument, rootDocument } from "../../shared/contract/documents/root.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { readLimitedFile } from "../../shared/files/file-size.ts";
import type { Json, KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { AgentConfig } from "../config.ts";
import { delegationsFor } from "../rights/delegations-for.ts";
import { type RbacManifests, rbacFor } from "../rights/rbac-rules.ts";
import { readOnlySqliteStore } from "../store/sqlite.ts";

interface Options {
  root?: string;
  config?: string;
  bundles?: string[];
  clusterWide?: string[];
}

/** `skerry-agent rbac` prints manifests for `kubectl apply -f -`. */
export function rbacCommand(program: Command, readConfig: (file: string) => AgentConfig): Command {
  return program
    .command("rbac")
    .description("print the least RBAC rights that the agent of a site needs, as YAML for kubectl")
    .option("--root <file>", "root document in the fleet repository, such as root/2.json")
    .option("--config <file>", "or: configuration file of an agent that has a root")
    .option("--bundles <pattern...>", "only for these bundles, such as: pos 'base*'")
    .option("--cluster-wide <kind...>", "custom kinds that are not namespaced, such as Fleet.example.com")
    .action((options: Options) => {
      const document = rootOf(options, readConfig);
      const manifests = rbacFor(delegationsFor(document, options.bundles ?? ["*"]), options.clusterWide ?? []);
      process.stdout.write(rbacYaml(manifests, `root ${document.number} of ${document.fleet}`));
    });
}

function rootOf(options: Options, readConfig: (file: string) => AgentConfig): RootDocument {
  if ((options.root === undefined) === (options.config === undefined)) {
    throw new AppError("usage", "give either --root or --config");
  }
  const [bytes, where] =
    options.root === undefined ? newestRoot(readConfig(options.config ?? "")) : readRoot(options.root);
  return validate(rootDocument, parseCanonicalJson(bytes, where, ROOT_MAX_BYTES), where);
}

function newestRoot({ dataDir }: AgentConfig): [Uint8Array, string] {
  const file = join(dataDir, "agent.db");
  const store = readOnlySqliteStore(file);
  try {
    const document = store.roots().at(-1);
    if (document === undefined) throw new AppError("not-found", "the agent has no root yet", { where: file });
    return [document.body, `root in ${file}`];
  } finally {
    store.close();
  }
}

function readRoot(file: string): [Uint8Array, string] {
  try {
    return [readLimitedFile(file), file];
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    throw new AppError("config", "cannot read the root document", { where: file, cause });
  }
}

/** The notes become comments. */
export function rbacYaml({ objects, notes }: RbacManifests, from: string): string {
  const comments = [`The least rights of a site's agent, written by \`skerry-agent rbac\` from ${from}.`, ...notes];
  return `${comments.map((comment) => `# ${comment}\n`).join("")}${objects.map(documentOf).join("---\n")}`;
}

function documentOf({ rules, ...object }: KubeObject): string {
  const lines = Object.entries(object).map(([key, value]) => `${key}: ${flow(value)}\n`);
  if (!Array.isArray(rules)) return lines.join("");
  const written = rules.map((rule) =>
    Object.entries(rule as object).map(([key, value], at) => `${at === 0 ? "  - " : "    "}${key}: ${flow(value)}\n`),
  );
  return `${lines.join("")}rules:\n${written.flat().join("")}`;
}

function flow(value: Json): string {
  if (Array.isArray(value)) return `[${value.map(flow).join(", ")}]`;
  if (typeof value === "object" && value !== null) {
    return `{ ${Object.entries(value)
      .map(([key, inner]) => `${key}: ${flow(inner)}`)
      .join(", ")} }`;
  }
  const isPlain = typeof value === "string" && /^[a-z][A-Za-z0-9./-]*$/i.test(value) && !YAML_KEYWORD.test(value);
  return isPlain ? value : JSON.stringify(value);
}

/** YAML 1.1 reads these words as booleans or null, so they must be quoted. */
const YAML_KEYWORD = /^(?:true|false|null|yes|no|on|off|y|n)$/i;
