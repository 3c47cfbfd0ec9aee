import { expect, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { SOURCE, team } from "../apply/team.ts";

test("like `apply`, a release signs the value that its version needs, but it leaves other edits", async () => {
  const { fleet, host, key } = await team();
  const laptop = host.job();
  for (const id of ["s-1", "s-2", "s-3"]) laptop.edit(`sites/${id}.yaml`, /$/, "values: { pos: { TILLS: 4 } }\n");
  laptop.edit("sites/s-2.yaml", "env: prod", "env: lab");
  laptop.git("commit", "--quiet", "--all", "-m", "Count the tills");
  laptop.edit(SOURCE, ", default: 1", "");
  const { code, text } = await laptop.skerry("release", "pos", ...key("ada"));
  expect(code, text).toBe(0);
  const record = JSON.parse(fleet.pushed(`sites-${sha256Hex("s-2")[0]}`, "sites/s-2.json"));
  expect(record).toMatchObject({ labels: { env: "prod" }, values: { pos: { TILLS: 4 } } });
  expect(fleet.newest().version).toBe("1.4.3");
});
