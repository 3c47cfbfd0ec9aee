import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Hello } from "../../shared/contract/messages/protocol.ts";
import { HubLab, hubWithSites, rollout } from "../hub/engine/hub-lab.ts";
import { ackBody, setOf, signedByHub } from "../hub/engine/shown-frames.ts";
import { keys } from "../support/fleet.ts";

/** An attacker controls one site and its keys, and sends false messages to the hub. */

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites([{ ring: "lab" }, {}, {}]);
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
});
afterEach(() => lab.end());

const assignmentFrame = (site: string, number: number, key = keys.assign) =>
  signedByHub(site, "down/assign", setOf(site, 1, number), key);

describe("a hello that makes the hub look restored from a backup", () => {
  it.each<{ name: string; says: () => Partial<Hello>; code: string }>([
    { name: "invents an assignment", says: () => ({ assignment: [9, 9], shown: {} }), code: "assignment" },
    { name: "invents an acknowledged report", says: () => ({ report: 1_000, shown: {} }), code: "assignment" },
    { name: "invents an acknowledged event", says: () => ({ event: 1_000, shown: {} }), code: "assignment" },
    {
      name: "has a set that the site signed itself",
      says: () => ({ assignment: [1, 70], shown: { assign: assignmentFrame("s-3", 70, keys.stranger) } }),
      code: "signature",
    },
    {
      name: "has the set of another site",
      says: () => ({ assignment: [1, 70], shown: { assign: assignmentFrame("s-2", 70) } }),
      code: "signature",
    },
    {
      name: "has an older set of the site",
      says: () => ({ assignment: [1, 70], shown: { assign: assignmentFrame("s-3", 2) } }),
      code: "assignment",
    },
    {
      name: "has a set signed with a key that the root does not name",
      says: () => ({ assignment: [1, 70], shown: { assign: assignmentFrame("s-3", 70, keys.root2) } }),
      code: "signature",
    },
    {
      name: "has the acknowledgement of another site",
      says: () => ({ report: 1_000, shown: { ack: signedByHub("s-2", "down/ack", ackBody(1_000, 0)) } }),
      code: "signature",
    },
    {
      name: "has a set in place of an acknowledgement",
      says: () => ({ report: 1_000, shown: { ack: assignmentFrame("s-3", 70) } }),
      code: "signature",
    },
  ])("is refused where it $name: no run pauses, and the term stays", async ({ says, code }) => {
    await lab.site("s-3").hello(says());
    await lab.settle();
    expect(lab.run("pos-1").run.phase.kind).toBe("rolling");
    expect(lab.commits.filter(({ batch }) => batch.meta !== undefined)).toEqual([]);
    expect((await lab.notices(code)).filter((words) => words.startsWith("from s-3: "))).toHaveLength(1);
    await lab.pass(20);
    expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  });

  it("changes nothing where its proof is a frame that the hub knows", async () => {
    await lab.site("s-3").hello({ report: 1_000, shown: { ack: signedByHub("s-3", "down/ack", ackBody(2, 0)) } });
    await lab.pass(20);
    expect(lab.run("pos-1").run.phase.kind).toBe("completed");
    expect(lab.commits.filter(({ batch }) => batch.meta !== undefined)).toEqual([]);
  });
});
