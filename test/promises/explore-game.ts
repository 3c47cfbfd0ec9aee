import { seeded } from "../support/clock.ts";
import { closeWith } from "../support/run-vitest.ts";

/** Describes a check that has actions and a judge of its own, apart from the simulated fleet. */
export interface Game<Action extends string> {
  /** This option plays one sequence again. */
  option: string;
  scenes: readonly (readonly Action[])[];
  /** An action that is listed several times is chosen more often. */
  choices: readonly Action[];
  /** Returns the first broken promise, with its kind before a colon. */
  play(actions: readonly Action[]): Promise<string | null>;
}

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Plays one random sequence for each seed, and prints a shortest form of each kind of failure. */
export async function exploreGame<Action extends string>(
  game: Game<Action>,
  first: number,
  count: number,
  length: number,
): Promise<void> {
  const { scenes, choices } = game;
  const counts = { passed: 0, failed: 0, skipped: 0 };
  const kinds = new Set<string>();
  for (let seed = first; seed < first + count; seed += 1) {
    const random = seeded(seed);
    const chosen = Array.from({ length }, () => choices[Math.floor(random() * choices.length)] as Action);
    const actions = [...(scenes[seed % scenes.length] ?? []), ...chosen];
    const breach = await game.play(actions);
    counts[breach === null ? "passed" : "failed"] += 1;
    if (breach === null || kinds.has(kindOf(breach))) continue;
    kinds.add(kindOf(breach));
    const shortest = await shorten(game, actions, kindOf(breach));
    print(`${await game.play(shortest)}\n  npm run promises -- ${game.option} "${shortest.join(", ")}"`);
  }
  closeWith(counts);
}

export async function playGame<Action extends string>(game: Game<Action>, text: string): Promise<void> {
  const actions = text.split(", ").map((name) => {
    const action = game.choices.find((each) => each === name);
    if (action === undefined)
      throw new Error(`"${name}" is none of these actions: ${[...new Set(game.choices)].join(", ")}`);
    return action;
  });
  const breach = await game.play(actions);
  if (breach !== null) print(breach);
  closeWith({ passed: breach === null ? 1 : 0, failed: breach === null ? 0 : 1, skipped: 0 });
}

function kindOf(breach: string | null): string {
  return breach?.split(":")[0] ?? "";
}

async function shorten<Action extends string>(
  game: Game<Action>,
  actions: readonly Action[],
  kind: string,
): Promise<readonly Action[]> {
  for (const index of actions.keys()) {
    const shorter = actions.toSpliced(index, 1);
    if (kindOf(await game.play(shorter)) === kind) return await shorten(game, shorter, kind);
  }
  return actions;
}
