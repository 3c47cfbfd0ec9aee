/** This file edits YAML files that people wrote, and keeps their comments. */
import { type Document, isScalar, parseDocument } from "yaml";

/** The output quotes strings that YAML 1.1 reads as another type, which Skerry refuses unquoted. */
export function editYaml(text: string, edit: (document: Document) => void): string {
  const document: Document = parseDocument(text, { compat: "yaml-1.1" });
  edit(document);
  return document.toString({ lineWidth: 0 });
}

/** Replaces the version without changing any other byte of the file. */
export function withVersion(text: string, version: string): string {
  const node = parseDocument(text).get("version", true);
  if (!isScalar(node) || node.range == null || node.value === version) return text;
  return `${text.slice(0, node.range[0])}${versionInYaml(version)}${text.slice(node.range[1])}`;
}

/** Adds items to a list at the top level, which is created if the file lacks it. */
export function withListItems(text: string, key: string, items: readonly string[]): string {
  if (items.length === 0) return text;
  return editYaml(text, (document) => {
    if (!document.has(key)) document.set(key, document.createNode([]));
    for (const item of items) document.addIn([key], item);
  });
}

/** Without quotes, `1.10` would be a number, and `2026-11-01` a date. */
export function versionInYaml(version: string): string {
  return /^v?\d+\.\d+\.\d+/.test(version) ? version : JSON.stringify(version);
}
