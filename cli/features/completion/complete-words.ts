import type { Argument, Command, Option } from "commander";

/** These names change from day to day, so the hub or the repository is asked for them. */
export type NameKind = "site" | "rollout" | "bundle" | "version" | "batch" | "run";

export interface Candidate {
  text: string;
  description?: string;
}

/** Says what can complete the last word. */
export type Completion =
  | { kind: "words"; candidates: Candidate[] }
  | { kind: "names"; of: NameKind; rollout: string | undefined; hub: string | undefined }
  | { kind: "files" };

/**
 * The keys are names of arguments or options. In `skerry rollout`, `<name>` is a rollout instead.
 */
const NAME_KINDS: Readonly<Record<string, NameKind>> = {
  site: "site",
  compare: "site",
  name: "bundle",
  "name@version": "version",
  "name@version|folder": "version",
  batch: "batch",
  run: "run",
};

/**
 * `words` is everything that was typed after `skerry`. The last word is the one to complete, and
 * may be empty.
 */
export function completeWords(program: Command, words: readonly string[]): Completion {
  const current = words.at(-1) ?? "";
  const place = findPlace(program, words.slice(0, -1));
  const { command, given, open } = place;
  if (open !== undefined) return valuesOf(open, place);
  if (current.startsWith("-")) return { kind: "words", candidates: flagsOf(program, command, place.flags) };
  const commands = command.createHelp().visibleCommands(command);
  if (commands.length > 0 && given.length === 0) {
    return {
      kind: "words",
      candidates: commands.map((each) => ({ text: each.name(), description: each.summary() || each.description() })),
    };
  }
  const argument = command.registeredArguments[given.length] ?? command.registeredArguments.at(-1);
  if (argument === undefined || (given.length >= command.registeredArguments.length && !argument.variadic)) {
    return { kind: "words", candidates: [] };
  }
  return namesFor(argument.name(), argument, place);
}

interface Place {
  command: Command;
  /** Holds the arguments before the current word. */
  given: string[];
  /** Maps the long names of the options before the current word to their values. */
  flags: Map<string, string>;
  /** This option is still waiting for its value. */
  open?: Option | undefined;
}

function findPlace(program: Command, words: readonly string[]): Place {
  const place: Place = { command: program, given: [], flags: new Map() };
  for (const word of words) {
    if (place.open !== undefined) {
      place.flags.set(place.open.long ?? "", word);
      place.open = undefined;
    } else if (word.startsWith("-") && word !== "-") {
      const [flag = "", value = ""] = word.split("=");
      const option = [...place.command.options, ...program.options].find(
        (each) => each.long === flag || each.short === flag,
      );
      place.flags.set(option?.long ?? flag, value);
      place.open = option?.required === true && !word.includes("=") ? option : undefined;
    } else {
      const next = place.given.length === 0 ? place.command.commands.find((each) => each.name() === word) : undefined;
      if (next === undefined) place.given.push(word);
      else place.command = next;
    }
  }
  return place;
}

function valuesOf(option: Option, place: Place): Completion {
  return namesFor(option.attributeName(), option, place);
}

function namesFor(name: string, { argChoices }: Pick<Argument | Option, "argChoices">, place: Place): Completion {
  if (argChoices !== undefined) return { kind: "words", candidates: argChoices.map((text) => ({ text })) };
  const { command, given, flags } = place;
  const isRollout = command.parent?.name() === "rollout" && name === "name";
  const of = isRollout ? "rollout" : NAME_KINDS[name];
  return of === undefined ? { kind: "files" } : { kind: "names", of, rollout: given[0], hub: flags.get("--hub") };
}

function flagsOf(program: Command, command: Command, used: ReadonlyMap<string, string>): Candidate[] {
  const options = [...command.createHelp().visibleOptions(command), ...program.options];
  const unused = options.filter(({ long }) => long != null && !used.has(long));
  // Commander keeps the first of two long names, such as `--timeout, --for`, in `short`.
  const flags = unused.flatMap(({ long = "", short, description }) =>
    [long, ...(short?.startsWith("--") ? [short] : [])].map((text) => [text, { text, description }] as const),
  );
  return [...new Map(flags).values()];
}
