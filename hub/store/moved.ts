import { AppError } from "../../shared/errors.ts";

const MOVED = "moved to ";

/**
 * Returns the text that is stored as the lease's holder after the fleet has moved to another store.
 */
export function movedTo(place: string): string {
  return MOVED + place;
}

/**
 * A moved store must not be used, because two hubs on two stores would decide for the same sites.
 */
export function refuseMoved({ holder }: { holder: string }): void {
  if (!holder.startsWith(MOVED)) return;
  throw new AppError("config", `this fleet was ${holder}`, {
    fix: "name that store in hub.yaml; if `skerry-hub migrate` was interrupted, run it again first",
  });
}
