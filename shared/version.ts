/** `npm version` copies this number from package.json. A bundle's `minAgent` is compared with it. */
export const VERSION = "0.10.0";
