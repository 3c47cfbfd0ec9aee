import { setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";

/**
 * If a host has several addresses, Node abandons each but the last after a fraction of a second.
 * This gives more time to the connections that libraries open, such as those for SSH and SMTP.
 */
export function allowSlowLines(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(5_000);
}
