import { expect, it } from "vitest";
import { signedBundle } from "../support/fleet.ts";
import { runningSite, untilRefused, untilRunning, v } from "./site.ts";

/**
 * An attacker controls the Git server and the hub, and assigns content that the owners did not sign
 * for this site. `test/shared/verify/bundle.test.ts` and `test/agent/sources/pull.test.ts` have the
 * other reasons to refuse a version.
 */

const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "till", namespace: "shop" } };
const changed = v(2);

it.each([
  {
    title: "a file with other bytes",
    code: "digest",
    bundle: changed,
    files: new Map([...changed.files].map(([path]) => [path, Buffer.from("{}")])),
  },
  {
    title: "an image without a digest",
    code: "image",
    bundle: signedBundle({ seq: 2 }, [{ ...pod, spec: { containers: [{ name: "till", image: "till:1" }] } }]),
  },
])("refuses $title, and runs the next good version", async ({ code, bundle, files }) => {
  const site = await runningSite();
  site.owner.publish(bundle, files && { files });
  await site.assign(bundle);
  await untilRefused(site, code);
  site.owner.publish(v(9));
  await site.assign(v(9));
  await untilRunning(site, "v9");
  expect(site.events("applying").map(({ digest }) => digest)).not.toContain(bundle.digest.slice(0, 32));
});
