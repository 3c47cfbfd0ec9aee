/** With these JSON Schemas, editors complete and check the files that people write. */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import * as z from "zod/mini";

const TITLES = { bundle: "bundle.yaml", site: "A site file", rollout: "Rollout/v1" };

type FileKind = keyof typeof TITLES;

/** The result lacks the rules that span several settings. */
export function editorSchema(kind: FileKind, schema: z.ZodMiniType): object {
  return { ...z.toJSONSchema(schema, { target: "draft-7", io: "input" }), title: `${TITLES[kind]} of Skerry` };
}

/** Says where a fleet repository keeps the schema. */
export function schemaPath(kind: FileKind): string {
  return `schemas/${kind}.schema.json`;
}

/**
 * Returns the first line of a new file in `folder`. It is empty if the repository lacks the schema,
 * because an editor would report that as an error.
 */
export function schemaComment(repository: string, folder: string, kind: FileKind): string {
  if (!existsSync(join(repository, schemaPath(kind)))) return "";
  return `# yaml-language-server: $schema=${posix.relative(`/${folder}`, `/${schemaPath(kind)}`)}\n`;
}
