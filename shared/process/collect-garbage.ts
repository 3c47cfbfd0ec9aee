import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Collection = { type: "minor" } | { type: "major"; flavor: "regular" | "last-resort" };

let gc: ((collection: Collection) => void) | undefined;

/** Runs V8's garbage collector, also in a process that was started without `--expose-gc`. */
export function collectGarbage(collection: Collection): void {
  if (gc === undefined) {
    setFlagsFromString("--expose-gc");
    // Only a context that is created after the flag has the function.
    gc = runInNewContext("gc") as NonNullable<typeof gc>;
  }
  gc(collection);
}
