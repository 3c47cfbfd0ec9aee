import { join } from "node:path";
import { configDefaults, defineConfig, type TestProjectConfiguration } from "vitest/config";
import { longestFirst } from "./support/longest-first.ts";

const NEED_MORE = [...configDefaults.exclude, "**/*.{k8s,node,install,fleet,network}.test.ts"];
/** These tests try every route, bit, key type or moment of a kill, or thousands of random inputs. */
const EXHAUSTIVE = [
  "test/hub/{http/routes-and-roles,http/any-report,rollout/step.property}.test.ts",
  "test/shared/{*/*ssh*,verify/garbage,yaml/yaml-kubectl}.test.ts",
  "test/agent/{failover/failover-lease,promises/*sequences,reconcile/killed,reconcile/recovery.property}.test.ts",
  "test/{bench/fuzz-verify,contract/store/property}.test.ts",
];
/** `npm run test:stories` runs these long stories with whole programs, Git or servers. */
const STORIES = [
  ...EXHAUSTIVE,
  "test/{applications,attacks,deploy,e2e,faults,promises,sim}/**/*.test.ts",
  "test/hub/*.test.ts",
  "test/{hub/admin,cli/build,cli/import,cli/publish,cli/release,cli/secrets}/**/*.test.ts",
  "test/{contract/bus,contract/source,shared/source}/**/*.test.ts",
  "test/cli/{bundle-inspect,documents,init,revert,sign/history,sign/sign-file}.test.ts",
  "test/agent/{images/download-image,reconcile/*-trouble,reconcile/ownership}.test.ts",
  "test/agent/{adopt/adopt,cli/once,cli/plan,drift/killed,hold/site,status/site}.test.ts",
];
/** It is slow to start processes from one with much memory, so each of these files has its own. */
const STARTING = ["test/cli/{cli,completion,doctor}.test.ts"];

function project(name: string, include: string[], others: string[], isolate: boolean): TestProjectConfiguration {
  // Workers that run many files save processor time with fewer garbage collections, in one thread.
  const execArgv = isolate ? [] : ["--single-threaded-gc", "--min-semi-space-size=32"];
  return { extends: true, test: { name, include, exclude: [...NEED_MORE, ...others], isolate, execArgv } };
}

// oxlint-disable-next-line import/no-default-export, no-default-export -- vitest needs a default export
export default defineConfig({
  test: {
    root: join(import.meta.dirname, ".."),
    globalSetup: "test/support/templates.ts",
    // Only failures and the totals are printed.
    reporters: ["minimal"],
    // Most tests wait for processes and sockets, not for the processor.
    maxWorkers: 5,
    // Otherwise vitest starts small files last, and `scenes` would end alone on one core.
    sequence: {
      sequencer: longestFirst(/promises\/scenes|e2e\/(?:versions|released-interface)|publish-to-|hub\/main\./),
    },
    testTimeout: 300_000,
    hookTimeout: 300_000,
    projects: [
      project("stories", STORIES, [], true),
      project("starting", STARTING, STORIES, true),
      project("others", ["test/**/*.test.ts"], [...STORIES, ...STARTING], false),
    ],
  },
});
