import { expect, test } from "vitest";
import { helmDriverHarms } from "../../../cli/build/checks/helm-driver.ts";
import type { ObjectFile } from "../../../cli/build/content/manifests.ts";
import { nameOfHarm } from "../../../cli/build/harms.ts";

test.each([
  [{}, []],
  [{ driver: "secret" }, []],
  [{ driver: "configmap" }, [expect.stringMatching(/^unseen-helm-release:till:\w{6}$/)]],
])("a HelmChart with the spec %j is refused only for the driver configmap", (spec, names) => {
  const object = { apiVersion: "helm.cattle.io/v1", kind: "HelmChart", metadata: { name: "till" }, spec };
  const file = { object, where: (pointer: string) => pointer } as unknown as ObjectFile;
  expect(helmDriverHarms([file]).map(nameOfHarm)).toEqual(names);
});
