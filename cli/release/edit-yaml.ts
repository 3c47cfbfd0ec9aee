/** Changes files that people wrote. Their comments stay. */
import { type Document, isScalar, parseDocument } from "yaml";

/** Quotes what YAML 1.1 reads as another type, because Skerry refuses it without quotes. */
export function editYaml(text: string, edit: (document: Document) => void): string {
  const document: Document = parseDocument(text, { compat: "yaml-1.1" });
  edit(document);
  return document.toString({ lineWidth: 0 });
}

/** Changes no other byte of the file. */
export function withVersion(text: string, version: string): string {
  const node = parseDocument(text).get("version", true);
  if (!isScalar(node) || node.range == null || node.value === version) return text;
  return `${text.slice(0, node.range[0])}${versionInYaml(version)}${text.slice(node.range[1])}`;
}

/** Without quotes, `1.10` would be a number, and `2026-11-01` a date. */
export function versionInYaml(version: string): string {
  return /^v?\d+\.\d+\.\d+/.test(version) ? version : JSON.stringify(version);
}
