/** A release build sets this to the image of its version. Other builds leave it unset. */
declare const SKERRY_AGENT_IMAGE: string | undefined;

export const DEFAULT_IMAGE: string | null =
  typeof SKERRY_AGENT_IMAGE === "undefined" || SKERRY_AGENT_IMAGE === "" ? null : SKERRY_AGENT_IMAGE;
