/**
 * This is the entry point of `skerry-hub`. It loads all other code only after the check of Node's
 * version, because an old Node cannot even parse that code.
 */
import "../shared/process/require-node.ts";

const { main } = await import("./main.ts");
await main();
