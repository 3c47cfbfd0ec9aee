/** The version of the programs, as in package.json. A bundle's `minAgent` is compared with it. */
export const VERSION = "0.10.0";
