/** A browser runs this shared worker once for all tabs of a hub. */
import { SharedStream } from "./state/shared-stream.ts";

const stream = new SharedStream();
addEventListener("connect", (event) => {
  for (const port of (event as MessageEvent).ports) stream.serve(port);
});
