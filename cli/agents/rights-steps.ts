/** This file tells people which rights a bundle lacks, and all the steps that grant them. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { Document } from "yaml";
import type { Delegation } from "../../shared/contract/documents/root.ts";
import { shellLine } from "../../shared/shell-line.ts";
import type { MissingRights } from "../build/checks/missing-rights.ts";
import type { CliContext } from "../context.ts";
import { fleetFolder } from "../private-folder.ts";

/** Returns the lines that are printed below the error. Commands begin with `$`. */
export function rightsSteps(missing: MissingRights, env: CliContext["env"]): string[] {
  const { needed, lacksKey, root } = missing;
  const reasons = [...missing.reasons].map(([right, refusals]) => {
    const [first, ...others] = new Set(refusals.map(({ where }) => where));
    return `- ${right} (${first}${others.length === 0 ? "" : `, and ${others.length} more`})`;
  });
  // If the root already has a key `second`, it may belong to another person.
  const second = Object.hasOwn(root.keys, "second") ? `second-${root.number}` : "second";
  const hasFixedRights = root.rights !== "follow" && needed.kinds.some((kind) => kind.includes("Role.rbac."));
  return [
    ...reasons,
    "Change these objects, or allow them by this delegation under `bundles` in root.yaml:",
    `  - ${inOneLine({ ...needed, keys: lacksKey ? [...needed.keys, second] : needed.keys })}`,
    ...(needed.threshold > 1 ? [`Each version then needs ${needed.threshold} signatures.`] : []),
    ...(hasFixedRights ? ["An agent with fixed rights must also get the rights that the Roles grant."] : []),
    ...commands(missing, second, env),
  ];
}

function commands({ where = "", lacksKey, root }: MissingRights, second: string, env: CliContext["env"]): string[] {
  const folder = /^bundles\/([^/]+)$/.exec(where)?.[1];
  if (folder === undefined) {
    const key = lacksKey ? `Add a public key with the name ${second} to \`keys\` there. ` : "";
    return [`${key}Then sign the next root:`, "  $ skerry root rotate --from root.yaml", "  $ skerry root sign"];
  }
  const release = shellLine("skerry", "release", folder, "--delegate");
  const effect = "writes the delegation, signs the next root with your root key, and releases";
  if (!lacksKey) return [`This command ${effect}:`, `  $ ${release}`];
  // Later releases find the key in this folder.
  const keys = join(fleetFolder(env, root.fleet) ?? "..", "keys");
  const file = shellLine(join(keys, second));
  return [
    "That needs a second key. If you have none, ssh-keygen makes one.",
    `The last command ${effect}:`,
    ...(existsSync(keys) ? [] : [`  $ mkdir -p ${shellLine(keys)}`]),
    // PowerShell 5 drops an empty argument, so on Windows ssh-keygen asks for the passphrase.
    `  $ ssh-keygen -q -t ed25519 ${process.platform === "win32" ? "" : "-N '' "}-f ${file}`,
    `  $ ${release} --second-key ${file}`,
    "Two keys on one machine protect no more than one. It is safer to name the .pub file of",
    "another person with --second-key: the command then says what this person must run.",
  ];
}

function inOneLine({ pattern, keys, threshold, epoch, namespaces, kinds, podSecurity }: Delegation): string {
  const ordered = { pattern, keys, threshold, epoch, namespaces, kinds, podSecurity };
  return new Document(ordered, { flow: true, compat: "yaml-1.1" }).toString({ lineWidth: 0 }).trim();
}
