/** A release pushes a new file only if the build reads it. The truth is what the Git server has. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configMap, useBuildTools } from "../build/chart-fleet.ts";
import { ADA, type ReleaseFleet, releaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

useBuildTools();

const LEFT_BEHIND = {
  ".env": "DB_PASSWORD=made-up\n",
  kubeconfig: "apiVersion: v1\nkind: Config\nusers: [{ name: admin, user: { token: made-up } }]\n",
};
const DECRYPTED = "apiVersion: v1\nkind: Secret\nmetadata: { name: db }\nstringData: { password: made-up }\n";
const CHART_YAML = "apiVersion: v2\nname: web\nversion: 1.0.0\n";

async function writeFiles(fleet: ReleaseFleet, folder: string, files: Record<string, string>): Promise<void> {
  for (const [path, text] of Object.entries(files)) await fleet.write(`${folder}/${path}`, text);
}

/** Returns the content of all objects that origin has, on any branch. */
function everythingPushed({ origin }: ReleaseFleet): string {
  return execFileSync("git", ["-C", origin, "cat-file", "--batch-all-objects", "--batch"]).toString();
}

test.for<[string, Record<string, string>, Record<string, string>]>([
  ["manifests", { "web.yaml": SIGNAGE_YAML }, LEFT_BEHIND],
  [
    "a kustomization",
    {
      "kustomization.yaml":
        "resources: [web.yaml]\nconfigMapGenerator: [{ name: look, namespace: signage, envs: [look.env] }]\n",
      "web.yaml": SIGNAGE_YAML,
      "look.env": "COLOR=red\n",
    },
    { ...LEFT_BEHIND, "db.dec.yaml": DECRYPTED },
  ],
  [
    "a chart",
    { "Chart.yaml": CHART_YAML, "values.yaml": "a: b\n", "templates/map.yaml": configMap("a: {{ .Values.a }}") },
    { ...LEFT_BEHIND, "secrets.dec.yaml": "password: made-up\n" },
  ],
  [
    "a chart that reads its own files",
    {
      "Chart.yaml": CHART_YAML,
      "conf/a.txt": "b",
      "templates/map.yaml": configMap('a: {{ .Files.Get "conf/a.txt" }}'),
      ".helmignore": ".env\n*.dec\n",
    },
    { ...LEFT_BEHIND, "secrets.yaml.dec": DECRYPTED, "templates/db.yaml.dec": DECRYPTED },
  ],
  [
    "a chart that reads files by a pattern, for a checksum, and under a computed name",
    {
      "Chart.yaml": CHART_YAML,
      "values.yaml": "size: small\n",
      "menus/day.txt": "soup ".repeat(20),
      "menus/night.txt": "tea",
      "small.json": '{ "tills": 2 }',
      "logo.txt": "a logo",
      "templates/map.yaml": configMap(`tills: "{{ (.Files.Get (print .Values.size ".json") | fromJson).tills }}"
  logo: {{ .Files.Get "logo.txt" | sha256sum }}
{{ (.Files.Glob "menus/*.txt").AsConfig | indent 2 }}`),
    },
    { ...LEFT_BEHIND, "menus/day.txt.bak": "soup ".repeat(20), "menus/login": "made-up" },
  ],
])("the first release of %s pushes what the build reads, and names the rest", async ([, read, unread]) => {
  const fleet = await releaseFleet();
  await writeFiles(fleet, "bundles/web", { ...read, ...unread });
  const output = await fleet.skerry("release", "web", ...ADA);
  expect(output.code, output.err.join("\n")).toBe(0);
  for (const [path, text] of Object.entries(read)) expect(fleet.pushed("main", `bundles/web/${path}`)).toBe(text);
  expect(everythingPushed(fleet)).not.toContain("made-up");
  for (const [path, text] of Object.entries(unread)) {
    expect([...output.out, ...output.err].join("\n")).toContain(`bundles/web/${path} is not committed`);
    expect(fleet.read(`bundles/web/${path}`)).toBe(text);
  }
});

test("a shared folder and `git add` leak nothing either, and the files stop no later command", async () => {
  const fleet = await releaseFleet();
  await writeFiles(fleet, "base", { "kustomization.yaml": "resources: [web.yaml]\n", "web.yaml": SIGNAGE_YAML });
  await writeFiles(fleet, "base", LEFT_BEHIND);
  await writeFiles(fleet, "bundles/web", { "kustomization.yaml": "resources: [../../base]\n", "db.yaml": DECRYPTED });
  fleet.git("add", "bundles/web");
  await fleet.ok("bundle", "add", "web", ...ADA);
  await fleet.ok("release", "web", ...ADA);
  await fleet.write("base/web.yaml", SIGNAGE_YAML.replace("hello", "goodbye"));
  fleet.git("commit", "--quiet", "--message", "Say goodbye", "base/web.yaml");
  fleet.git("push", "--quiet");
  await fleet.ok("apply", ...ADA);
  expect(fleet.newest("web").version).toBe("0.1.1");
  expect(everythingPushed(fleet)).not.toContain("made-up");
});

test("`apply` keeps such a file when it undoes a step that has failed", async () => {
  const fleet = await releaseFleet();
  await writeFiles(fleet, "bundles/web", { "web.yaml": SIGNAGE_YAML, ...LEFT_BEHIND });
  await fleet.ok("release", "web", ...ADA);
  await fleet.write("bundles/web/web.yaml", SIGNAGE_YAML.replace("hello", "goodbye"));
  fleet.git("commit", "--quiet", "--message", "Say goodbye", "bundles/web/web.yaml");
  fleet.git("push", "--quiet");
  writeFileSync(join(fleet.origin, "hooks/pre-receive"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
  expect(await fleet.skerry("apply", ...ADA)).toMatchObject({ code: 1 });
  expect(fleet.read("bundles/web/.env")).toBe(LEFT_BEHIND[".env"]);
});

test("a file that a person has committed is kept up to date, although the build does not read it", async () => {
  const fleet = await releaseFleet();
  await writeFiles(fleet, "bundles/web", { "web.yaml": SIGNAGE_YAML, "README.md": "One\n" });
  fleet.commit("Add web");
  await fleet.write("bundles/web/README.md", "Two\n");
  await fleet.ok("release", "web", ...ADA);
  expect(fleet.pushed("main", "bundles/web/README.md")).toBe("Two\n");
});
