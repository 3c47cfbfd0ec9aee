import { editDistance } from "../../shared/closest-match.ts";
import { parseReference, referencesIn } from "../../shared/render/encodings.ts";

/** Describes text that its author probably meant as a variable. */
export interface Unreplaced {
  text: string;
  message: string;
  fix: string;
}

/** Says where a text stands. */
export interface Surroundings {
  /** This is true in a container's command or arguments, and in a file that ends with `.sh`. */
  isCommand: boolean;
  /** Holds the names that containers of the bundle may have in their environment. */
  environment: ReadonlySet<string>;
}

const NOWHERE: Surroundings = { isCommand: false, environment: new Set() };
const SHELL_SCRIPT = /^#!|(?:^|[;&|]) *(?:echo|exec|export|done|fi)\b/m;

/**
 * Describes each `${...}` that stays text but looks like a declared variable, because it is
 * misspelt or has an operator as in a shell or in Flux. `$${` marks text on purpose.
 */
export function variableHints(text: string, declared: readonly string[], around: Surroundings = NOWHERE): Unreplaced[] {
  return [...text.matchAll(/\$\$\{|\$\{([^{}]*)\}?/g)].flatMap(([whole, inner]) => {
    if (inner === undefined || declared.includes(parseReference(inner)?.name ?? "")) return [];
    const [, prefix = "", name = "", rest = ""] = /^\s*([#!]?)(\w+)\s*(.*)$/s.exec(inner) ?? [];
    const shown = whole.length > 60 ? `${whole.slice(0, 60)}...` : whole;
    const because = (reason: string, fix: string): Unreplaced => ({
      text: whole,
      message: `\`${shown}\` stays as text, because ${reason}`,
      fix: `${fix}; to keep the text, write \`$${shown}\``,
    });
    if (declared.includes(name) && rest.startsWith("|"))
      return because("there is no such encoding", `write \`\${${name} | json}\`, or the same with yaml, url or base64`);
    if (declared.includes(name) && prefix + rest !== "")
      return because(
        "variables have no operators",
        `write \`\${${name}}\`, and set \`default\` of ${name} under variables`,
      );
    const similar = prefix === "" ? declared.find((other) => looksLike(name, other)) : undefined;
    if (similar === undefined || belongsToScript(name, similar, text, around)) return [];
    return because("no such variable is declared", `you may mean \`\${${similar}}\``);
  });
}

/** A script has variables of its own, and gets more from the environment of its container. */
function belongsToScript(name: string, similar: string, text: string, around: Surroundings): boolean {
  if (name === similar) return false;
  const assignment = String.raw`(?<![\w$-])${name}=(?!.*\$\{${name}\})`;
  if (new RegExp(String.raw`${assignment}|\b(?:for|read(?: +-?\w+)*) +${name}\b`).test(text)) return true;
  if (!around.isCommand && !SHELL_SCRIPT.test(text)) return false;
  // `STORES` and `STORE_2` are other words than `STORE`, whereas `STROE` is a slip.
  return around.environment.has(name) || name.startsWith(similar);
}

/** Returns the warning for a quoted number or boolean in a field whose type is unknown. */
export function quotesHint(variable: string): string {
  return `\`"${variable}"\` becomes text because of its quotes: for a number or a boolean, write \`${variable}\` without quotes, and not inside {} or []; for text, write \`!!str "${variable}"\``;
}

/** Returns a warning about the first declared variable between `$${` and the next `}`, or null. */
export function escapeHint(text: string, declared: readonly string[]): string | null {
  for (const [, inner = ""] of text.matchAll(/\$\$\{([^}]*\}?)/g)) {
    const [variable, name = ""] = /(?<!\$)\$\{(\w+)\}$/.exec(inner) ?? [];
    if (!declared.includes(name)) continue;
    return `\`${variable}\` inside \`$\${...}\` is replaced: for the value, write \`\${...${variable}}\`; for the text, write \`$\${...$${variable}}\``;
  }
  return null;
}

/** Describes the first declared variable inside base64, as a secretGenerator writes it. */
export function base64Hint(encoded: string, declared: readonly string[]): Unreplaced | null {
  const text = Buffer.from(encoded, "base64").toString("latin1");
  const name = referencesIn(text).find((each) => declared.includes(each.name))?.name;
  if (name === undefined) return null;
  const message = `\`\${${name}}\` stays as text, because this value is in base64`;
  return { text: name, message, fix: "write it under stringData of a Secret" };
}

/** The names may differ in case, and in one of every three letters. */
function looksLike(name: string, declared: string): boolean {
  return editDistance(name.toUpperCase(), declared) * 3 <= declared.length;
}
