/** npm may run this file with a Node.js that is too old for TypeScript, so it checks that first. */
import { readFileSync } from "node:fs";

const check = readFileSync(new URL("../shared/process/require-node.ts", import.meta.url), "utf8");
await import(`data:text/javascript,${encodeURIComponent(check)}`);
await import("./prepare-checkout.ts");
