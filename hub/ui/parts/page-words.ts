/** The hub writes its texts for a terminal. These functions fit them to their place on a page. */

/** Shortens a site's reason if it ends with one of the causes that the page has told above. */
export function withoutTold(reason: string, told: readonly string[]): string {
  const cause = told.find((each) => reason.endsWith(`: ${each}`));
  return cause === undefined ? reason : `${reason.slice(0, -cause.length - 2)} (see above)`;
}

const COMMAND = /(\b[Rr]un )?`skerry ([^`]+)`/g;
/** A button's dialog asks for these values or knows them. */
const FILLED_IN = / --(reason|wave|site) \S+/g;

/**
 * Names a button in place of each command that the button runs. The keys of `buttons` are commands
 * such as `rollout revert pos`. Other commands stay as they are.
 */
export function withButtonNames(text: string, buttons: ReadonlyMap<string, string>): string {
  return text.replace(COMMAND, (whole: string, run: string | undefined, command: string) => {
    const button = buttons.get(command.replace(FILLED_IN, ""));
    if (button === undefined) return whole;
    return run === undefined ? button : `${run === "Run " ? "Choose" : "choose"} ${button}`;
  });
}
