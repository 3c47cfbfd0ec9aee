/** An object whose health is unknown is `progressing`, with the reason. */
export type HealthVerdict =
  | { health: "healthy" }
  | ({ health: "progressing" } & Explanation)
  /** `failed` means that waiting does not help. */
  | ({ health: "failed" } & Explanation);

interface Explanation {
  reason: string;
  /** Is set if the reason quotes Helm's own error. */
  quotesHelm?: true;
}

export const HEALTHY: HealthVerdict = { health: "healthy" };
