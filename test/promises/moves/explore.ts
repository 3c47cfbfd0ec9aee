import type { Game } from "../explore-game.ts";
import { ACTIONS, type Action, playMove } from "./play.ts";

export const MOVES: Game<Action> = {
  option: "--play-move",
  // These are a site that runs both bundles, a site before a rename, and a new machine.
  scenes: [["pos 1", "printer 1", "wait"], ["pos 1", "wait"], []],
  // Most of the time passes between updates.
  choices: [...ACTIONS, "wait", "wait", "wait"],
  play: playMove,
};
