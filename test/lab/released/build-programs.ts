/** `node test/lab/released/build-programs.ts` builds the programs of all releases ahead of time. */
import { builtRelease, RELEASE_COMMITS } from "../../support/released-programs.ts";

for (const version of Object.keys(RELEASE_COMMITS)) builtRelease(version);
