/** This file reads the file of `secret set --from-sops`, in both of its forms. */
import { dirname } from "node:path";
import * as z from "zod/mini";
import { dnsLabel, siteId, variableName } from "../../../shared/contract/documents/schema-types.ts";
import { jsonPointer, schemaError, validationIssues } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import type { YamlDocument } from "../../../shared/yaml/yaml-reader.ts";
import type { CliContext } from "../../context.ts";
import {
  decrypt,
  encryptedType,
  readBoundedText,
  requireUnchangedBySops,
  type SopsFile,
  sopsFormat,
} from "./decrypt.ts";
import { secretSource, sopsReader, valueAt } from "./secret-sources.ts";

const SOURCES_KIND = "SecretSources/v1";
const FORM = "write one YAML or JSON document of the form `bundle: { NAME: value }`";

const secretSources = z.strictObject({
  kind: z.literal(SOURCES_KIND),
  bundles: z.record(dnsLabel, z.record(variableName, secretSource)),
  /** Each of these variables has its own source for each site. */
  bySite: z.optional(z.record(dnsLabel, z.record(variableName, z.record(siteId, secretSource)))),
});

/** SOPS encrypts no names, so this is checked before a key service is asked. */
const encryptedValues = z.record(dnsLabel, z.record(variableName, z.unknown()));

export interface SopsVariable {
  bundle: string;
  name: string;
  /** This is set if the value is only for one site. */
  site?: string;
  where: string;
  /** Decrypts the value. Throws `AppError`. */
  read(): Promise<string>;
}

/** Checks the form of the file, and decrypts nothing yet. */
export async function readSopsVariables(
  { path: absolute, env, printNotes }: CliContext,
  file: string,
): Promise<SopsVariable[]> {
  const path = absolute(file);
  const text = await readBoundedText(path);
  const format = sopsFormat(path, text);
  // Any other file may have passwords in plain text, which the errors of a parser would quote.
  if (format === null && !text.includes(SOURCES_KIND)) {
    throw new AppError("schema", `SOPS did not encrypt this file, and it does not have \`kind: ${SOURCES_KIND}\``, {
      where: file,
      fix: "encrypt it with `sops encrypt --in-place`",
    });
  }
  const isYaml = format === null || format === "yaml" || format === "json";
  const [document, another] = isYaml ? readYamlAsKubectl(text, file).documents : [];
  if (document === undefined || another !== undefined || valueAt(document.value, "apiVersion") !== undefined) {
    throw new AppError("schema", "the file does not list bundles and their variables", {
      where: file,
      fix: `${FORM}, or point into this file from one with \`kind: ${SOURCES_KIND}\``,
    });
  }
  if (format !== null) return encryptedVariables({ path, format }, document, file, env);
  const read = sopsReader(dirname(path), env, (stored, where) => {
    // A file of another tool may be encrypted only in part, and its readable values are exact.
    if (encryptedType(stored) !== undefined || stored === "") requireEncryptedText(stored, where);
    else printNotes("warning", [`${where}: the value is not encrypted, so everyone who has this file can read it`]);
  });
  const { bundles, bySite = {} } = validated(secretSources, document, file);
  const shared = listVariables(bundles).map(({ bundle, name, value }) => {
    return { bundle, name, where: placeOf(document, file, "bundles", bundle, name), read: () => read(value) };
  });
  const own = listVariables(bySite).flatMap(({ bundle, name, value }) =>
    Object.entries(value).map(([site, source]) => {
      return {
        bundle,
        name,
        site,
        where: placeOf(document, file, "bySite", bundle, name, site),
        read: () => read(source),
      };
    }),
  );
  return [...shared, ...own];
}

function encryptedVariables(
  sops: SopsFile,
  document: YamlDocument,
  file: string,
  env: CliContext["env"],
): SopsVariable[] {
  const { sops: _, ...value } = document.value as Record<string, unknown>;
  let decrypted: Promise<unknown> | undefined;
  return listVariables(validated(encryptedValues, { ...document, value }, file)).map(
    ({ bundle, name, value: stored }) => {
      const where = placeOf(document, file, bundle, name);
      const read = async (): Promise<string> => {
        requireEncryptedText(stored, where);
        // The YAML that sops prints loses some values, such as lines that begin with a tab.
        decrypted ??= decrypt(sops, "json", env).then(JSON.parse);
        return String(valueAt(await decrypted, bundle, name));
      };
      return { bundle, name, where, read };
    },
  );
}

function requireEncryptedText(stored: unknown, where: string): void {
  requireUnchangedBySops(stored, where);
  if (encryptedType(stored) === "str" || stored === "") return;
  if (typeof stored === "object") throw new AppError("schema", "the value is not text", { where, fix: FORM });
  throw new AppError("schema", "the value is not encrypted", {
    where,
    fix: "encrypt the file again, by a rule of .sops.yaml that has no `encrypted_regex`",
  });
}

function listVariables<T>(bundles: Record<string, Record<string, T>>): { bundle: string; name: string; value: T }[] {
  return Object.entries(bundles).flatMap(([bundle, variables]) =>
    Object.entries(variables).map(([name, value]) => ({ bundle, name, value })),
  );
}

function validated<T>(schema: z.ZodMiniType<T>, { value, lineOf }: YamlDocument, file: string): T {
  const result = schema.safeParse(value, { reportInput: true });
  if (result.success) return result.data;
  throw schemaError(validationIssues(result.error.issues), (pointer) => `${file}:${lineOf(pointer)}`);
}

function placeOf({ lineOf }: YamlDocument, file: string, ...path: readonly string[]): string {
  return `${file}:${lineOf(jsonPointer(path))} ${jsonPointer(path)}`;
}
