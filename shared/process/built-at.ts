/**
 * The build defines this as an RFC 3339 time. It is not set when the sources run without a build.
 */
declare const SKERRY_BUILT_AT: string | undefined;

/**
 * When this program was built, in ms since 1970. A clock that shows an earlier time is certainly
 * wrong.
 */
export const BUILT_AT: number = typeof SKERRY_BUILT_AT === "undefined" ? 0 : Date.parse(SKERRY_BUILT_AT);
