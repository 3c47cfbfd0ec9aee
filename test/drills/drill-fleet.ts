import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import { sealValue } from "../../shared/crypto/sealed-value.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { boxOf, configMap, filesOfBundle, rootDocument, signedBundle } from "../support/fleet.ts";
import { type DrillSite, drillSite, isWorking } from "./drill-site.ts";
import { Fleet } from "./fleet.ts";
import type { Place } from "./site-agent.ts";

const IMAGE = { ref: "registry.example.com/app", digest: `sha256:${"a1".repeat(32)}` };

/** This file has written waves for nine sites, so that the soaks can be short. */
export const SAFE_FILE = {
  prepare: { ready: "95%" },
  waves: [
    { name: "lab", sites: { ring: "lab" }, soak: "7m" },
    { name: "canary", take: 2, spread: ["model"], soak: "7m", success: "90%" },
    { name: "rest", success: "95%" },
  ],
  pace: { concurrent: 10 },
  failure: { over: "10%", minSample: 5 },
  crashes: "pause",
  site: { deadline: "4m", offlineAfter: "1m", reportEvery: "1m" },
};

export interface Version {
  mode?: "good" | "bad";
  isEmpty?: boolean;
  hasHubCheck?: boolean;
  removes?: boolean;
}

/** Nine sites with clusters in memory run the bundles `pos` and `dns`. */
export class DrillFleet extends Fleet<DrillSite> {
  readonly isWorking = isWorking;

  async start(undo: Undo): Promise<void> {
    await this.open(
      rootDocument().bundles.flatMap((each) => [each, { ...each, pattern: "dns" }]),
      undo,
    );
  }

  /** Five sites are in the lab, and only the last site has the model `b`. */
  protected async addSites(place: Place): Promise<void> {
    for (let number = 1; number <= 9; number += 1) {
      const labels = { ring: number <= 5 ? "lab" : "shop", model: number === 9 ? "b" : "a" };
      this.sites.push(await drillSite(number, labels, place));
    }
  }

  protected install(): number {
    this.setPassword("good");
    for (const bundle of ["pos", "dns"]) this.name(bundle, this.publish(bundle, 1, { mode: "good" }), {});
    return 2;
  }

  publish(name: string, seq: number, { mode = "bad", isEmpty, hasHubCheck, removes }: Version): string {
    const metadata = { name, namespace: "shop" };
    const template = {
      metadata: { labels: { app: name }, annotations: { seq: `${seq}` } },
      spec: { containers: [{ name: "app", image: `${IMAGE.ref}@${IMAGE.digest}` }] },
    };
    const spec = { replicas: 1, selector: { matchLabels: { app: name } }, template };
    const objects = [
      configMap(name, { overlay: "bad" }),
      configMap(name, { mode, value: "${MODE}" }),
      ...(name === "pos"
        ? [{ apiVersion: "v1", kind: "Secret", metadata, stringData: { password: "${PASSWORD}" } }]
        : []),
      ...(isEmpty ? [] : [{ apiVersion: "apps/v1", kind: "Deployment", metadata, spec }]),
    ];
    const content: Partial<BundleManifest> = {
      variables: { MODE: { default: "good", enum: ["good", "bad"], settable: "hub" } },
      ...(name === "pos" && { secretVariables: ["PASSWORD"] }),
      overlays: [{ sites: { layout: name }, patch: `0-${name}.json`, type: "strategic" }],
      images: isEmpty ? [] : [IMAGE],
    };
    const health = { holdFor: "40s", deadline: "2m", ...(hasHubCheck && { checks: [{ name: "link", hub: {} }] }) };
    const manifest = { name, seq, version: `${seq}.0.0`, health, ...(removes ? { remove: true } : content) };
    this.commit(`bundles/${name}`, filesOfBundle(signedBundle(manifest, removes ? [] : objects)), manifest.version);
    return manifest.version;
  }

  release(bundle: string, version: Version = {}, file: object = SAFE_FILE): void {
    this.name(bundle, this.publish(bundle, 2, version), file);
  }

  setPassword(password: string): void {
    this.signRecords(({ id, number }) => {
      const place = { site: id, bundle: "pos", name: "PASSWORD" };
      const PASSWORD = {
        entry: `${number}`,
        sealed: sealValue(password, place, boxOf(id).recipient, Buffer.alloc(32)),
      };
      return { values: withSecrets({}, { number: number + 1, bundles: { pos: { values: { PASSWORD } } } }) };
    });
  }
}
