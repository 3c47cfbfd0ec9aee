import type { ParseArgsOptionsConfig, parseArgs } from "node:util";
import { parseOptions } from "./parse-options.ts";

/** Which tests of a suite run, and whether they run again after each change. */
export interface Selection {
  /** Parts of the paths of test files. */
  filters: readonly string[];
  name?: RegExp | undefined;
  watch?: boolean | undefined;
  /** Skips the tests with `@long` in their name, unless `name` selects them. */
  skipsLong?: boolean;
  coverage?: boolean | undefined;
}

const COMMON = {
  name: { type: "string", short: "t" },
  watch: { type: "boolean", short: "w" },
} as const;

const USAGE = `Every suite has these:
  FILTER...        only the files whose paths contain one of these texts
  -t, --name NAME  only the tests whose names contain this text, or match it as a regular expression
  -w, --watch      build the programs and run these tests again after each change
`;

type Values<Own extends ParseArgsOptionsConfig> = ReturnType<typeof parseArgs<{ options: Own }>>["values"];

/** Reads the options of every suite, and a suite's own. */
export function parseSuiteArgs<const Own extends ParseArgsOptionsConfig>(
  own: Own,
): { values: Values<Own>; selection: Selection } {
  const options: typeof COMMON = { ...own, ...COMMON };
  const { values, positionals } = parseOptions({ options, allowPositionals: true }, USAGE);
  const name = values.name === undefined ? undefined : namePattern(values.name);
  return { values: values as Values<Own>, selection: { filters: positionals, name, watch: values.watch } };
}

/** People paste names with brackets and dots, which a regular expression alone would not find. */
function namePattern(name: string): RegExp {
  const literal = name.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  try {
    return new RegExp(`${literal}|${name}`);
  } catch {
    return new RegExp(literal);
  }
}
