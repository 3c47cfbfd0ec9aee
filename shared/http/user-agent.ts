import { VERSION } from "../version.ts";

/** The default for every request, because many firewalls refuse a request without a user agent. */
export const USER_AGENT: Readonly<Record<string, string>> = { "user-agent": `skerry/${VERSION}` };
