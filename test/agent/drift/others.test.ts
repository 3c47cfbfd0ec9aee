import { describe, it } from "vitest";
import { labClusterOfTest } from "./lab.ts";
import { play, SCRIPTS } from "./others.ts";
import { RESTARTS } from "./restarts.ts";
import { RIGHTFUL } from "./rightful.ts";
import { SUCCESSORS } from "./successors.ts";

describe("drift on the lab's API server", () => {
  it.each(Object.entries({ ...SCRIPTS, ...RIGHTFUL, ...RESTARTS, ...SUCCESSORS }))(
    "%s",
    async (_title, script) => await play(script, await labClusterOfTest()),
  );
});
