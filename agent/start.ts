/**
 * This is the entry point of `skerry-agent`. It loads all other code only after V8 is tuned.
 * Otherwise V8 would compile the module loader to machine code and grow its heap, and that memory
 * is never returned.
 */
import "../shared/process/require-node.ts";
import { tuneMemory } from "./process/memory-tuning.ts";

tuneMemory();
const { main } = await import("./main.ts");
await main();
