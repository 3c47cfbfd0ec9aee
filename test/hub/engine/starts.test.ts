import { expect, test } from "vitest";
import { AppError } from "../../../shared/errors.ts";
import { BY_ADA, ShopLab, SOAKING } from "../views/shop-lab.ts";

const START = { verb: "start", run: "pos-1", ...BY_ADA } as const;

test("`start --records-only` says why the waves no longer fit the fleet", async () => {
  const lab = await ShopLab.open();
  await lab.release("1.0.0", { waves: [{ name: "lab", sites: { ring: "lab" } }] });
  lab.addSite("s-1", { ring: "shop" }, [], 2);
  await lab.pass(7);
  await expect(lab.hub.act({ ...START, recordsOnly: true })).rejects.toMatchObject({
    code: "usage",
    message: "rollout pos does not start: wave lab matches no site that the rollout selects",
  });
});

test("`start` is refused until a restarted hub has read the repository", async () => {
  const lab = await ShopLab.running();
  await lab.kill();
  lab.throughMirror = () => ({ poll: () => Promise.reject(new AppError("unreachable", "Git is down")) });
  await lab.start();
  await expect(lab.hub.act(START)).rejects.toMatchObject({
    code: "unreachable",
    message: "the hub has not read the fleet repository since it started",
  });
});

test("a file that has stepped back to a stopped version starts a run when it goes up again", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.ask("revert", "pos-2");
  for (const version of ["1.2.0", "1.3.0", "1.1.0"]) await lab.release(version);
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  await lab.release("1.2.0");
  expect(lab.site("s-2").version("pos")).toBe("1.2.0");
});

test("a commit that somebody waits for makes the hub poll early, but only once", async () => {
  const lab = await ShopLab.open();
  const { source } = lab.repository;
  const { heads } = source;
  let polls = 0;
  source.heads = (only) => {
    polls += 1;
    return heads(only);
  };
  for (let second = 0; second < 3; second += 1) {
    lab.hub.pollRepository("a".repeat(40));
    await lab.pass(1);
  }
  expect(polls).toBe(1);
});
