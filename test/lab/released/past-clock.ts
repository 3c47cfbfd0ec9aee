/**
 * Loaded before a program, to run it in the past. `SKERRY_TEST_CLOCK` has a time, and the real time
 * from which it runs (ms). Without the second one, the wall clock stands still.
 */
import { registerHooks } from "node:module";

const BUILD_DATE = /Date\.parse\("2\d{3}-[\d:.T-]+Z"\)/;

const [past = 0, since] = String(process.env["SKERRY_TEST_CLOCK"]).split(" ").map(Number);
const realNow = Date.now;
Date.now = (): number => past + (since === undefined ? 0 : realNow() - since);

// A program does not believe a clock that is before the date of its build.
registerHooks({
  load: (url, context, next) => {
    const loaded = next(url, context);
    if (!url.startsWith("file:") || url.includes("/node_modules/")) return loaded;
    const source = String(loaded.source);
    return BUILD_DATE.test(source) ? { ...loaded, source: source.replace(BUILD_DATE, "0") } : loaded;
  },
});
