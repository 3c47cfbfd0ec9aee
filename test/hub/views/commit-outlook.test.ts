/** "When is my change at this site?" Ada has merged 1.1.0, and Bob has merged 1.2.0 after her. */
import { expect, onTestFinished, test } from "vitest";
import { formatWaitingFile } from "../../../shared/promotion/waiting-file.ts";
import { operator } from "../../cli/daily-fleet.ts";
import { ShopLab } from "./shop-lab.ts";

const [OF_ADA = "", OF_BOB = "", LOCKED = ""] = ["a", "b", "c"].map((digit) => digit.repeat(40));
const COMMITS = [
  { id: LOCKED, version: "Release pos 1.2.0" },
  { id: OF_BOB, version: "Round the prices" },
  { id: OF_ADA, version: "Print the VAT" },
];
const image = (ref: string) => ({ ref: `registry.example.com/shops/${ref}`, digest: `sha256:${"1".repeat(64)}` });

/** The lab's clock begins at 08:00. 1.1.0 soaks at one site, and 1.2.0 waits for its run. */
async function withWaitingVersion(firstRunBy?: string) {
  const lab = new ShopLab();
  lab.addSite("s-1", { ring: "lab" });
  lab.addSite("s-2", { ring: "shop" });
  const { source } = lab.repository;
  const { versions } = source;
  const author = { name: "Ada", email: "ada@example.com" };
  source.versions = async (head) =>
    head.startsWith("main") ? COMMITS.map((commit) => ({ ...commit, branch: "main", author })) : versions(head);
  const publish = (seq: number, commit: string, till: string) =>
    lab.publish(seq, undefined, {
      source: { repo: "", commit, path: "bundles/pos", inputs: {} },
      images: [image("db:17"), image(till)],
    });
  publish(1, "0".repeat(40), "till:1.4.2");
  publish(2, OF_ADA, "till:1.5.0");
  publish(3, LOCKED, "till:1.6.0");
  await lab.start();
  if (firstRunBy !== undefined) lab.repository.changed.set("rollouts/pos.yaml", { commit: firstRunBy, ...author });
  await lab.release("1.0.0");
  lab.repository.changed.delete("rollouts/pos.yaml");
  const site = { deadline: "60s", offlineAfter: "5s", reportEvery: "5s" };
  const file = JSON.stringify({ kind: "Rollout/v1", bundle: "pos", version: "1.1.0", sites: {}, site });
  const list = formatWaitingFile({ waiting: [{ version: "1.2.0", merges: [OF_BOB] }], waited: [] }) ?? "";
  lab.repository.commit("main", { "rollouts/pos.yaml": file, "rollouts/pos.waiting.json": list }, "deploy");
  await lab.pass(15);
  const person = await operator(lab);
  onTestFinished(() => person.end());
  const ask = async (...args: string[]): Promise<string> => {
    const { out, err } = await person.skerry(...args);
    return [...out, ...err].join("\n");
  };
  return { lab, ask };
}

test("a merge whose version waits has its version, its reason and its times", async () => {
  const { lab, ask } = await withWaitingVersion();
  const answer = await ask("rollout", "ls", "--commit", "Round", "--site", "s-2");
  expect(answer).toContain("pos 1.2.0 waits until the run of 1.1.0 has finished");
  // Each of the two runs soaks for an hour at the first of the two sites.
  expect(answer).toContain("It will reach all sites at 10:00 at the earliest.");
  expect(answer).toContain("s-2 gets it in pos at 09:00 at the earliest.");

  await lab.ask("pause", "pos-2");
  const paused = await ask("rollout", "ls", "--commit", "Round", "--site", "s-2");
  expect(paused).toContain("pos 1.2.0 does not start by itself, because the rollout pos is paused");
  expect(paused).not.toContain("at the earliest");
});

test("a site has a merge, or gets it with its wave", async () => {
  const { lab, ask } = await withWaitingVersion();
  const [first, last] = ["s-1", "s-2"].toSorted((id) => (lab.site(id).version("pos") === "1.1.0" ? -1 : 1));
  const at = (site = "") => ask("rollout", "ls", "--commit", "VAT", "--site", site);
  expect([first, last].map((id) => lab.site(id ?? "").version("pos"))).toEqual(["1.1.0", "1.0.0"]);
  expect(await at(first)).toContain(`${first} runs it in pos.`);
  expect(await at(last)).toContain(`${last} gets it in pos at 09:00 at the earliest, in wave "`);
  expect(await at("s-9")).toContain("no site");
  expect(await ask("rollout", "ls", "--site", "s-1")).toContain("--site needs --commit");
});

test("a merge that also edits the rollout file is not at the sites of the old version", async () => {
  const { ask } = await withWaitingVersion(OF_ADA);
  expect(await ask("rollout", "ls", "--commit", "VAT")).toContain("It runs at 1 of 2 sites.");
});

test("the title and the changed image stand beside the version", async () => {
  const { ask } = await withWaitingVersion();
  for (const command of ["fleet status", "rollout status pos"])
    expect(await ask(...command.split(" ")), command).toMatch(/1\.1\.0.*Print the VAT \(till:1\.5\.0\)/);
});
