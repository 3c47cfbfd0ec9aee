/** `node test/lab/released/build-programs.ts` builds the programs of the last release ahead of time. */
import { builtRelease } from "../../support/released-programs.ts";
import { PREVIOUS_RELEASE } from "./stored-fleet.ts";

builtRelease(PREVIOUS_RELEASE);
