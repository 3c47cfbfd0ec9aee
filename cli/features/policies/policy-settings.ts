/** This file reads where a fleet keeps its policies, and how strictly they are checked. */
import { join } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { decodeText } from "../../../shared/files/decode-text.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { findBlobs, type Repository } from "../../git/repository.ts";
import { readBytesOrNull } from "../../sign/signed-files.ts";

export const SETTINGS_FILE = "skerry-policies.yaml";
export const DEFAULT_FOLDER = "policies";

export const SETTINGS_OF_NEW_FLEET: string = `# Each release must pass the Kyverno policies and Rego rules in this folder. null turns them off.
folder: ${DEFAULT_FOLDER}
# A rule that has an error or lacks its data stops the release. With false, Skerry only warns.
strict: true
`;

const settingsFile = z.strictObject({
  folder: z.optional(
    z.nullable(
      textPattern("must be a folder of the repository, such as policies", /^\.?\w[\w.-]*(?:\/\.?\w[\w.-]*)*\/?$/),
    ),
  ),
  strict: z.optional(z.boolean()),
});

export interface PolicySettings {
  folder: string;
  isStrict: boolean;
}

/** Only a check may use the work tree. Otherwise an edit that nobody sees could allow a release. */
export type PolicySource = "commit" | "work tree";

/** Returns null if the fleet has turned policies off. */
export async function readPolicySettings(repository: Repository, from: PolicySource): Promise<PolicySettings | null> {
  const settings = parseSettings(await readBytesOrNull(join(repository.folder, SETTINGS_FILE)));
  if (from === "work tree") return settings;
  const [committed = null] = await findBlobs(repository.folder, [`${repository.commit}:${SETTINGS_FILE}`]);
  if (JSON.stringify(parseSettings(committed)) === JSON.stringify(settings)) return settings;
  throw uncommittedPolicies(SETTINGS_FILE);
}

function parseSettings(bytes: Buffer | null): PolicySettings | null {
  if (bytes === null) return { folder: DEFAULT_FOLDER, isStrict: false };
  const { folder = DEFAULT_FOLDER, strict = false } = readYaml(
    decodeText(bytes, SETTINGS_FILE),
    SETTINGS_FILE,
    settingsFile,
  );
  return folder === null ? null : { folder: folder.replace(/\/$/, ""), isStrict: strict };
}

export function uncommittedPolicies(where: string): AppError {
  return new AppError("config", "the policies have uncommitted changes", {
    where,
    fix: "commit or undo them; `skerry bundle check` tries them without a commit",
  });
}
