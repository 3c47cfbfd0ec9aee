/**
 * The program `skerry-agent`. It loads all other code only after V8 is tuned: otherwise V8 compiles
 * the loading code to machine code and grows its heap, and that memory never comes back.
 */
import "../shared/process/require-node.ts";
import { tuneMemory } from "./process/memory-tuning.ts";

tuneMemory();
const { main } = await import("./main.ts");
await main();
