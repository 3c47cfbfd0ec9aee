import { execFile, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { systemClock } from "../../shared/process/system-clock.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";
import { fleetFixture } from "./fleet-fixture.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const run = promisify(execFile);
/** `skerry` waits only a second for names, and a busy machine needs longer. So no timer fires. */
const NO_TIMERS = "data:text/javascript,const t=setTimeout;globalThis.setTimeout=(run)=>t(run,1e9).unref()";
const after = vi.spyOn(systemClock, "after");
beforeEach(() => void after.mockReset().mockReturnValue(() => {}));

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
  const program = join(fleet.folder, "skerry");
  writeFileSync(program, `#!/bin/sh\nexec '${process.execPath}' --import '${NO_TIMERS}' '${SKERRY}' "$@"\n`);
  chmodSync(program, 0o755);
});
afterAll(() => fleet.end());

/** What Tab offers at the end of a command line. */
async function offers(line: string, ...options: string[]): Promise<string[]> {
  const { code, out, err } = await fleet.skerry(...options, "__complete", "--", ...line.split(" ").slice(1));
  expect([line, code, err]).toEqual([line, 0, []]);
  const [kind = "", ...candidates] = out.join("\n").split("\n");
  return kind === "files" ? ["(files)"] : candidates.map((candidate) => candidate.split("\t")[0] ?? "");
}

test.each([
  ["skerry ro", ["root", "rollout"]],
  ["skerry rollout re", ["resume", "retry", "revert"]],
  ["skerry --repo . rollout pl", ["plan"]],
  ["skerry rollout plan ", ["(files)"]],
  ["skerry rollout pause pos --wa", ["--wave"]],
  ["skerry rollout pause pos --wave=lab --wa", []],
  ["skerry site ls -o ", ["wide", "json", "yaml", "csv"]],
  ["skerry site sign --key ", ["(files)"]],
  ["skerry rollout status ", ["pos"]],
  ["skerry rollout status pos --run ", ["pos-1", "pos-2"]],
  ["skerry rollout status pos ", []],
  ["skerry site show s-", ["s-1", "s-2", "s-3", "s-4", "s-5"]],
  ["skerry fleet events --site s-3", ["s-3"]],
])("%s offers %j", async (line, expected) => {
  expect((await offers(line)).toSorted()).toEqual(expected.toSorted());
});

test("without a hub or a repository it offers no names, and prints no error", async () => {
  const broken = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  const silent = createServer(() => {
    for (const [ms, fire] of after.mock.calls) if (ms <= 1_000) fire();
  }).listen(0, "127.0.0.1");
  await Promise.all([once(broken, "listening"), once(silent, "listening")]);
  const urls = [broken, silent].map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (const line of [...urls.map((url) => `skerry site show --hub ${url} `), "skerry bundle show "]) {
    expect(await offers(line)).toEqual([]);
  }
  broken.close();
  silent.close();
});

test("it offers the versions of the repository", async () => {
  const repository = await fleetFixture();
  await repository.skerry("bundle", "build", "bundles/pos");
  const offered = async (line: string) => (await repository.skerry("__complete", "--", ...line.split(" "))).out;
  expect(await offered("bundle show po")).toEqual(["words\npos@1.4.2\tbuilt"]);
  expect(await offered("bundle ls ")).toEqual(["words\npos\t"]);
  const env = {
    ...process.env,
    PATH: `${fleet.folder}${delimiter}${process.env["PATH"]}`,
    LINE: "skerry bundle show pos@1",
  };
  // Bash replaces only what follows the `@`.
  const { stdout } = await run("bash", ["-c", SHELLS.bash], { cwd: repository.folder, env });
  expect(stdout).toBe("1.4.2\n");
  await repository.remove();
});

/**
 * Each loads the script of its shell, and prints what Tab offers for the command line in `$LINE`.
 */
const SHELLS = {
  bash: `eval "$(skerry completion bash)"
COMP_POINT=\${#LINE} COMP_LINE="$LINE" COMP_WORDBREAKS=$' \\t\\n"\\'><=;|&(:@'
read -ra COMP_WORDS <<< "\${LINE//@/ @ }"; COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
_skerry skerry
printf '%s\\n' "\${COMPREPLY[@]}"`,
  // Only a shell with a terminal completes words.
  zsh: `zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell 'autoload -U compinit && compinit -u -D && source <(skerry completion zsh) && echo is""ready'
zpty -r shell text '*isready*'
zpty -w -n shell "$LINE"$'\\t\\t'
zpty -r -m shell text "*\${LINE% *} status*" && print -r -- status`,
  fish: `skerry completion fish | source; complete -C "$LINE" | string replace -r '\\t.*' ''`,
} as const;

describe.each(Object.entries(SHELLS))("in a shell", (shell, script) => {
  const isMissing = spawnSync(shell, ["-c", "exit"]).status !== 0;

  test(`${shell} completes commands`, async ({ skip }) => {
    skip(isMissing, `${shell} is not installed`);
    const { url, folder } = fleet;
    const path = `${folder}${delimiter}${process.env["PATH"]}`;
    const env = { ...process.env, PATH: path, SKERRY_HUB: url, HOME: folder, TERM: "xterm" };
    const complete = async (line: string) => {
      const options = { cwd: folder, env: { ...env, LINE: line }, timeout: 120_000 };
      const { stdout } = await run(shell, ["-c", script], options);
      return stdout.trim().split("\n").toSorted();
    };
    expect(await complete("skerry rollout stat")).toEqual(["status"]);
  });
});
