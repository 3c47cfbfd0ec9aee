/**
 * `node test/messages.ts [FOLDER...]`: prints all messages, labels and help texts of the programs
 * with their places.
 */
import { globSync, readFileSync } from "node:fs";
import { messagesIn } from "./support/texts.ts";

const folders = process.argv.length > 2 ? process.argv.slice(2) : ["agent", "cli", "hub", "shared"];
for (const path of folders.flatMap((folder) => globSync(`${folder}/**/*.{ts,tsx}`)).toSorted()) {
  for (const { line, text } of messagesIn(path, readFileSync(path, "utf8")))
    process.stdout.write(`${path}:${line}  ${text}\n`);
}
