import { expect, test } from "vitest";
import { unsentStatuses } from "../../../hub/features/commit-status/commit-status.ts";
import type { CommitStatus } from "../../../hub/store/store.ts";
import { bundleDetails } from "../../../hub/views/bundles/bundle-details.ts";
import { rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import type { CourseView } from "../../../shared/contract/api/promotion.ts";
import { formatWaitingFile } from "../../../shared/promotion/waiting-file.ts";
import { BY_ADA, ShopLab } from "./shop-lab.ts";

const HOUR = 3_600_000;
const MERGE = "a".repeat(40);
const site = { deadline: "60s", offlineAfter: "5s", reportEvery: "5s" };

/** Commits the rollout file, and the list of `skerry apply` with a version that waits. */
async function push(lab: ShopLab, version: string, waiting?: string): Promise<void> {
  const file = JSON.stringify({ kind: "Rollout/v1", bundle: "pos", version, sites: {}, site });
  const list = waiting && formatWaitingFile({ waiting: [{ version: waiting, merges: [MERGE] }], waited: [] });
  lab.repository.commit("main", { "rollouts/pos.yaml": file, "rollouts/pos.waiting.json": list ?? "broken" }, "deploy");
  await lab.pass(15);
}

const courseOf = (lab: ShopLab): CourseView | undefined => rolloutList(lab.hub.read()).rollouts[0]?.course;

/** Returns what the merge's commit is told, and remembers that as sent. */
function send(lab: ShopLab, sent: Map<string, CommitStatus>): string[] {
  const statuses = unsentStatuses({ ...lab.hub.read(), mainCommits: [{ id: MERGE }] }, sent);
  for (const status of statuses) sent.set(status.rollout, status);
  return statuses.flatMap(({ commit, state, words }) => (commit === MERGE ? `${state}: ${words}` : []));
}

test("the merge's status names the version that waits, and ends when it has started", async () => {
  const lab = await ShopLab.running();
  const sent = new Map<string, CommitStatus>();
  await push(lab, "1.1.0", "1.2.0");
  const [status = ""] = send(lab, sent);
  expect(status).toMatch(/^pending: 1\.2\.0 waits.*1\.1\.0 goes on.*skerry revert.*rollouts\/pos\.yaml/);
  expect(status.replace("pending: ", "").length).toBeLessThanOrEqual(140);
  expect(send(lab, sent)).toEqual([]);
  const fates = bundleDetails("pos", lab.hub.read(), new Map())?.versions.find(({ version }) => version === "1.2.0");
  expect(fates?.rollouts).toEqual([{ rollout: "pos", state: "waiting" }]);

  await lab.ask("pause", "pos-2");
  expect(send(lab, sent)).toEqual([expect.stringMatching(/^failure: 1\.2\.0 does not start by itself/)]);
  expect(lab.fleet().rollouts[0]?.waiting).toMatchObject({ version: "1.2.0", needsPerson: true });

  // A person starts the version, and leaves the list as it is.
  await push(lab, "1.2.0", "1.2.0");
  expect(send(lab, sent)).toEqual([expect.stringMatching(/^success: .*1\.2\.0/)]);
  expect(send(lab, sent)).toEqual([]);
  expect(lab.fleet().rollouts[0]?.waiting).toBeUndefined();
});

test("a person is called only if no job has started the version for hours", async () => {
  const lab = await ShopLab.running();
  await push(lab, "1.0.0", "1.1.0");
  lab.clock.advance(HOUR);
  await lab.pass(30);
  expect([courseOf(lab)?.state, lab.attention()]).toEqual(["completed", []]);
  lab.clock.advance(4 * HOUR);
  await lab.pass(15);
  expect(JSON.stringify(lab.attention())).toContain("No job has started pos 1.1.0");
});

test("a rollout is outrun only once a run that went well was replaced longer ago than the soaks", async () => {
  const lab = await ShopLab.running();
  const later = async (minutes: number): Promise<CourseView | undefined> => {
    lab.clock.advance(minutes * 60_000);
    await lab.pass(15);
    return courseOf(lab);
  };
  await push(lab, "1.1.0");
  await lab.ask("abort", "pos-2");
  expect(await later(120)).toMatchObject({ state: "stopped", isOutrun: false });
  await push(lab, "1.2.0");
  await later(40);
  await push(lab, "1.3.0");
  expect(courseOf(lab)).toEqual({
    version: "1.3.0",
    state: "going",
    isOutrun: false,
    completed: ["1.0.0"],
    stops: [{ version: "1.1.0", good: "1.0.0" }],
  });
  expect(await later(30)).toMatchObject({ state: "going", isOutrun: true });
  expect(lab.attention()).toEqual([]);

  await lab.hub.actOnFleet({ verb: "pause", until: lab.clock.now() + HOUR, ...BY_ADA });
  expect(await later(1)).toMatchObject({ state: "going" });
});

test("offline sites are no trouble, but do not hold newer versions back for ever", async () => {
  const lab = await ShopLab.running();
  await push(lab, "1.1.0");
  for (const id of ["s-2", "s-3", "s-4"]) await lab.disconnect(id);
  await lab.hub.act({ run: "pos-2", verb: "promote", wave: "first", ...BY_ADA });
  await lab.pass(15);
  expect(courseOf(lab)).toMatchObject({ state: "going" });
  lab.clock.advance(4 * 24 * HOUR);
  await lab.pass(15);
  expect(courseOf(lab)).toMatchObject({ state: "stalled" });
});
