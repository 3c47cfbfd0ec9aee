/**
 * `node release/sbom.ts [BUSYBOX-VERSION]`: prints the SBOM (CycloneDX) of the programs in `dist/`.
 * For an image, name the version of Debian's source package of BusyBox.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { shippedPackages } from "./bundled-packages.ts";

const refs = new Set(
  shippedPackages().map((folder) => {
    const { name, version } = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
    return `${name}@${version}`;
  }),
);

const list = execFileSync("npm", ["sbom", "--sbom-format=cyclonedx"], { encoding: "utf8", maxBuffer: 2 ** 26 });
const sbom: { components: { "bom-ref": string }[]; dependencies: { ref: string; dependsOn: string[] }[] } =
  JSON.parse(list);
sbom.components = sbom.components.filter((component) => refs.has(component["bom-ref"]));
sbom.dependencies = sbom.dependencies
  .filter(({ ref }) => refs.has(ref))
  .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((other) => refs.has(other)) }));
const [busyboxVersion] = process.argv.slice(2);
if (busyboxVersion !== undefined) {
  const purl = `pkg:deb/debian/busybox@${encodeURIComponent(busyboxVersion)}?arch=source`;
  const licenses = [{ license: { id: "GPL-2.0-only" } }];
  const busybox = { "bom-ref": purl, type: "application", name: "busybox", version: busyboxVersion, purl, licenses };
  sbom.components.push(busybox);
}
process.stdout.write(`${JSON.stringify(sbom, null, 2)}\n`);
