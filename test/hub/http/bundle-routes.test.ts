import { expect, it } from "vitest";
import type { BundleVersion } from "../../../hub/repository/repository-state.ts";
import { bundleDetails, bundleList } from "../../../shared/contract/api/bundle.ts";
import { rolloutDetails, runDetails } from "../../../shared/contract/api/rollout.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { digestOf, targetOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const short = (version: number) => digestOf(version).slice(0, 32);
const source = { repo: "https://git.example.com/pos.git", commit: "c".repeat(40), path: "k8s" };
const author = { name: "Ada", email: "ada@example.com" };

function published(number: number): BundleVersion {
  const { digest, pair, floor, version } = targetOf(number);
  return {
    kind: "accepted",
    ref: { branch: "bundles/pos", id: `${number}`.repeat(40), version },
    digest,
    pair,
    floor,
    variables: {},
    filesChecked: true,
    publication: { createdAt: "2026-10-01T08:00:00Z", signedBy: ["owner"], source },
  };
}

function hub(): ScriptedHub {
  const refused: BundleVersion = { kind: "refused", error: new AppError("threshold", "1 of 2 required signatures") };
  const versions = new Map([
    ["1.1.0", published(1)],
    ["1.2.0", published(2)],
    ["1.3.0", refused],
  ]);
  const since = (at: number) => ({ startedAt: at, phase: { kind: "completed", at } as const });
  const first = runOf({ "s-1": [0, "succeeded"], "s-2": [0, "succeeded"] }, { id: "pos-1", target: targetOf(1) });
  const approvals = [{ opens: 1, who: "ada", reason: "the lab is fine", at: NOW }];
  return new ScriptedHub(
    snapshotOf({
      members: [
        siteOf("s-1", { digest: short(2), since: formatTimestamp(NOW - 90_000) }),
        siteOf("s-2", {}, { assigned: 2 }),
        siteOf("s-3", { digest: short(7) }),
      ],
      bundles: new Map([["pos", versions]]),
      mainCommits: [{ id: "d".repeat(40) }, { id: source.commit, author }],
      rollouts: [{ name: "pos", commit: "0f1e", sha256: "", version: "1.2.0", refused: null }],
      runs: [
        seen({ ...first, ...since(NOW - 9_100_000) }),
        seen(runOf({ "s-1": [0, "succeeded"], "s-2": [0, "applying"] }, { startedBy: "grace", approvals })),
      ],
    }),
  );
}

it("lists bundles with what sites run", async () => {
  const { read } = await serveApi(hub());
  expect(await read(bundleList, "/api/v1/bundles")).toEqual({
    bundles: [
      {
        bundle: "pos",
        newest: "1.2.0",
        versions: 3,
        running: [
          { version: "1.2.0", digest: short(2), sites: 1 },
          { version: "1.1.0", digest: short(1), sites: 1 },
          { version: null, digest: short(7), sites: 1 },
        ],
      },
    ],
  });
});

it("a bundle has its versions: who published them, their runs, and where they run", async () => {
  const { read, refusal } = await serveApi(hub());
  const { versions, history, delivery } = await read(bundleDetails, "/api/v1/bundles/pos");
  const none = { leadTimeSeconds: null, changeFailureRatio: null, restoreTimeSeconds: null };
  expect(delivery).toEqual({ days: 30, deployments: 0, ...none });
  expect(versions.map(({ version, sites, waiting }) => [version, sites.first, waiting.first])).toEqual([
    ["1.3.0", [], []],
    ["1.2.0", ["s-1"], ["s-2"]],
    ["1.1.0", ["s-2"], []],
    [null, ["s-3"], []],
  ]);
  expect(versions[0]).toMatchObject({ published: null, refused: { code: "threshold" } });
  expect(versions[1]?.published).toMatchObject({ signedBy: ["owner"], source, commit: { id: source.commit, author } });
  expect(versions[1]?.runs).toMatchObject([{ id: "pos-2", rollout: "pos", phase: "rolling" }]);
  expect(history.versions).toEqual([
    { version: "1.1.0", digest: short(1), sites: [1, 1] },
    { version: "1.2.0", digest: short(2), sites: [0, 1] },
  ]);
  expect(history.times).toHaveLength(2);
  expect((await refusal("/api/v1/bundles/none")).code).toBe("not-found");
});

it("a rollout has all its runs, with who started and approved them", async () => {
  const { read, refusal } = await serveApi(hub());
  const { version, runs } = await read(rolloutDetails, "/api/v1/rollouts/pos");
  expect([version, runs.map(({ id }) => id)]).toEqual(["1.2.0", ["pos-2", "pos-1"]]);
  expect(runs[0]).toMatchObject({
    startedBy: "grace",
    approvals: [{ wave: "rest", who: "ada", reason: "the lab is fine" }],
    counts: { succeeded: 1, applying: 1 },
  });
  const run = await read(runDetails, "/api/v1/rollouts/pos/runs/pos-2");
  expect([run.startedBy, run.waves[0]?.sites.map(({ site }) => site)]).toEqual(["grace", ["s-1", "s-2"]]);
  expect((await refusal("/api/v1/rollouts/pos/runs/pos-9")).code).toBe("not-found");
  expect((await refusal("/api/v1/rollouts/none")).code).toBe("not-found");
});
