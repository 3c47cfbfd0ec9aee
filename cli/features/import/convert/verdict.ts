/** This file says what the comparison of one application has shown, and what it could not show. */
import { formatCount } from "../../../../shared/texts/labels.ts";
import type { Application } from "../application.ts";
import { gapsIn } from "../findings.ts";
import type { Comparison } from "./compare.ts";

/** A bundle is called the same only if another tool has rendered all of the old side. */
export function verdictOf(
  { name, tool, notes }: Pick<Application, "name" | "tool" | "notes">,
  { objects, differences, restarts, jobs }: Comparison,
): string[] {
  const gaps = new Set(gapsIn({ notes }).map(({ subject }) => subject));
  // Argo CD renders nothing without its server.
  const isProved = tool === "Flux" && gaps.size === 0;
  const unproved = tool === "Flux" ? "not fully compared with Flux" : "compared only with an imitation of Argo CD";
  let content = isProved ? "the same as with Flux" : unproved;
  if (differences.length > 0)
    content = `of which ${differences.length} ${differences.length === 1 ? "differs" : "differ"} from ${tool}`;
  let pods = isProved ? "No Pod restarts." : "The dry run shows whether Pods restart.";
  if (restarts.length > 0) pods = `The Pods of ${restarts.join(", ")} restart.`;
  const details = [
    ...differences.flat(),
    ...jobs.map((job) => `${job} runs again at the takeover.`),
    ...[...gaps].map((subject) => `Not compared: ${subject}.`),
  ];
  return [`${name}: ${formatCount(objects, "object")}, ${content}. ${pods}`, ...details.map((line) => `  ${line}`)];
}
