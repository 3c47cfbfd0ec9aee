import { seeded } from "../../support/clock.ts";
import { closeWith } from "../../support/run-vitest.ts";
import { ACTIONS, type Action, playMove } from "./play.ts";

/** A site that runs both bundles, a site before a rename, and a new machine. */
const SCENES: readonly (readonly Action[])[] = [["pos 1", "printer 1", "wait"], ["pos 1", "wait"], []];
/** Most of the time passes between updates, so `wait` is chosen more often than other actions. */
const CHOICES: readonly Action[] = [...ACTIONS, "wait", "wait", "wait"];

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Plays one random sequence for each seed, and prints a shortest form of each kind of failure. */
export async function exploreMoves(first: number, count: number, length: number): Promise<void> {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  const kinds = new Set<string>();
  for (let seed = first; seed < first + count; seed += 1) {
    const random = seeded(seed);
    const chosen = Array.from({ length }, () => CHOICES[Math.floor(random() * CHOICES.length)] as Action);
    const actions = [...(SCENES[seed % SCENES.length] ?? []), ...chosen];
    const breach = await playMove(actions);
    counts[breach === null ? "passed" : "failed"] += 1;
    if (breach === null || kinds.has(kindOf(breach))) continue;
    kinds.add(kindOf(breach));
    const shortest = await shorten(actions, kindOf(breach));
    print(`${await playMove(shortest)}\n  npm run promises -- --play-move "${shortest.join(", ")}"`);
  }
  closeWith(counts);
}

export async function playOneMove(text: string): Promise<void> {
  const actions = text.split(", ").map((name) => {
    const action = ACTIONS.find((each) => each === name);
    if (action === undefined) throw new Error(`"${name}" is none of these actions: ${ACTIONS.join(", ")}`);
    return action;
  });
  const breach = await playMove(actions);
  if (breach !== null) print(breach);
  closeWith({ passed: breach === null ? 1 : 0, failed: breach === null ? 0 : 1, skipped: 0 });
}

function kindOf(breach: string | null): string {
  return breach?.split(":")[0] ?? "";
}

async function shorten(actions: readonly Action[], kind: string): Promise<readonly Action[]> {
  for (const index of actions.keys()) {
    const shorter = actions.toSpliced(index, 1);
    if (kindOf(await playMove(shorter)) === kind) return await shorten(shorter, kind);
  }
  return actions;
}
