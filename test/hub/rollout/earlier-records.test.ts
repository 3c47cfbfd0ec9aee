import { expect, it } from "vitest";
import { fleetAfter } from "./tables/events.ts";

it("the hub keeps a visited site's records of the last three completed runs, and no others", () => {
  const fleet = fleetAfter("a opens, c is visited");
  for (const run of ["completes v1", "completes v2", "completes v3", "completes v4", "names v5 soaking"]) {
    fleet.play(`north ${run}`);
    fleet.play("c has a new secret");
  }
  expect(fleet.site("c").state.member.site.earlierRecords?.map(({ number }) => number)).toEqual([2, 3, 4]);
});
