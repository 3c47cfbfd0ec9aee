import type { HealthVerdict } from "../kubernetes/health.ts";
import { type JsonObject, objectsAt } from "../kubernetes/kube-object.ts";

export function progressing(reason: string): HealthVerdict {
  return { health: "progressing", reason };
}

export function failed(reason: string): HealthVerdict {
  return { health: "failed", reason };
}

export function numberAt(parent: JsonObject, key: string, fallback = 0): number {
  const value = parent[key];
  return typeof value === "number" ? value : fallback;
}

export function condition(status: JsonObject, type: string): JsonObject | undefined {
  return objectsAt(status, "conditions").find((entry) => entry["type"] === type);
}

/** Most controllers write a generation as a number, but Argo Rollouts writes a string. */
export function generationIn(parent: JsonObject, key: string): number | undefined {
  const value = parent[key];
  if (typeof value === "number") return value;
  return typeof value === "string" && /^\d{1,15}$/.test(value) ? Number(value) : undefined;
}

/**
 * Returns why a condition does not prove that the current generation is healthy, or null if it
 * does.
 */
export function conditionProblem(found: JsonObject, metadata: JsonObject): string | null {
  const type = String(found["type"]);
  if (!isTrue(found)) return withReason(`is not ${type}`, found);
  const generation = generationIn(metadata, "generation");
  const observed = generationIn(found, "observedGeneration");
  if (generation === undefined || observed === undefined || observed >= generation) return null;
  return `its condition ${type} is from generation ${observed}, not ${generation}`;
}

export function isTrue(found: JsonObject | undefined): boolean {
  return found?.["status"] === "True";
}

/**
 * Appends the reason of a condition, which is one word. The condition's message may contain secret
 * values, and is never shown.
 */
export function withReason(text: string, found: JsonObject | undefined): string {
  const reason = found?.["reason"];
  return typeof reason === "string" && /^[A-Za-z][\w,:]{0,99}$/.test(reason) ? `${text}: ${reason}` : text;
}
