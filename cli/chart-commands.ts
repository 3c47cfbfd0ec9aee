import { join } from "node:path";
import { shellLine } from "../shared/shell-line.ts";

/** The path holds for this source file, and for the built program in `dist/`. */
const CHART = join(import.meta.dirname, "../deploy");

/** Returns the commands that install the hub of this folder with the Helm chart. */
export function chartCommands(folder: string): string[] {
  const config = `config=${join(folder, "hub.yaml")}`;
  return [
    "kubectl create namespace skerry-hub",
    `kubectl -n skerry-hub create secret generic skerry-hub --from-file ${shellLine(folder)}`,
    `helm -n skerry-hub upgrade --install skerry-hub ${shellLine(CHART)} --wait \\`,
    `  --set image="$HUB_IMAGE" --set-file ${shellLine(config)}`,
  ];
}
