/**
 * This is the entry point of `skerry-agent`. It loads all other code only after V8 is tuned.
 * Otherwise V8 would compile the module loader to machine code and grow its heap, and that memory
 * is never returned.
 */
import "../shared/process/require-node.ts";
import { tuneMemory } from "./process/memory-tuning.ts";

tuneMemory();
const [command, folder = "", ...rest] = process.argv.slice(2);
// A copy runs on every node, so it must not load the agent, or the parser of its commands.
if (command === "copy" && folder.startsWith("/") && rest.length === 0) {
  const { runCopy } = await import("./features/failover/open-copy.ts");
  await runCopy(folder);
} else {
  const { main } = await import("./main.ts");
  await main();
}
