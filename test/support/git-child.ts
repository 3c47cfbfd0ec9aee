import { join } from "node:path";

/** Tests start hundreds of these processes, and the built one starts in a third of the time. */
export const GIT_CHILD: string = join(import.meta.dirname, "../../dist/skerry-git.js");
