import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { managedFieldsEntries } from "../../shared/kubernetes/managed-fields.ts";
import { KubeError, type Ownership } from "../kube/kube.ts";
import { mergedEntries } from "./take-ownership.ts";

/**
 * For each apply, the API server converts the object to the API versions in its `managedFields`.
 * Without a conversion webhook, that fails for a field that one of these versions lacks. A field
 * that the manifest's own version lacks has the class `manifest` instead.
 */
export function isFromOldApiVersion(error: unknown): error is KubeError {
  return (
    error instanceof KubeError &&
    error.errorClass === "server" &&
    error.message.includes("field not declared in schema")
  );
}

/**
 * Moves all entries to the API version in which `live` was read, as Flux does. Without a webhook,
 * a field has the same path in all versions. Returns null if no entry has another version.
 */
export function inOneApiVersion(live: KubeObject): Ownership | null {
  const { apiVersion } = live;
  const entries = managedFieldsEntries(live);
  if (entries.every(({ raw }) => raw["apiVersion"] === apiVersion)) return null;
  const moved = entries.map((entry) => ({ ...entry, raw: { ...entry.raw, apiVersion } }));
  return { managedFields: mergedEntries(moved), dropAnnotations: [] };
}
