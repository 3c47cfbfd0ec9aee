/** An object whose health is unknown is `progressing`, with the reason. */
export type HealthVerdict =
  | { health: "healthy" }
  | { health: "progressing"; reason: string }
  /** `failed` means that waiting does not help. */
  | { health: "failed"; reason: string };

export const HEALTHY: HealthVerdict = { health: "healthy" };
