import { readdirSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { RepositoryMirror } from "../../../hub/features/mirror/repository-mirror.ts";
import { type ServedMirror, servedMirror } from "../../../hub/process/served-mirror.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import { configMap, filesOfBundle, signedBundle } from "../../support/fleet.ts";
import { imageOf, noise, type TestImage, writeBlobs } from "../../support/oci-image.ts";
import { quiet } from "../../support/quiet-log.ts";
import { HubLab } from "../engine/hub-lab.ts";

export const DAY_MS = 86_400_000;

/** Each version has an image with a shared layer and a layer of its own. */
export function imageOfVersion(number: number): TestImage {
  return imageOf([noise("base", 100), noise(`layer ${number}`, 100)]);
}

/** A hub with its mirror in a real folder. Version `n` of its bundle is `n.0.0`. */
export class MirrorLab extends HubLab {
  readonly folder = join(this.dir, "mirror");
  /** This is a copy, so that a test can make it fail while polls still work. */
  readonly sourceOfMirror = { ...this.repository.source };
  retentionMs: number | undefined;
  served!: ServedMirror;
  #mirror: RepositoryMirror | undefined;
  #polled: ReturnType<ServedMirror["poll"]> = Promise.resolve(null);

  override throughMirror: HubLab["throughMirror"] = (repository, state) => {
    const { folder, clock, retentionMs } = this;
    const mirror = new RepositoryMirror({ folder, source: this.sourceOfMirror, log: quiet });
    const parts = { repository, mirror, state, retentionMs, clock, log: quiet };
    this.#mirror = mirror;
    this.served = servedMirror({ ...parts, engine: () => this.hub, report: async () => {} });
    // A timer fires in the middle of a jump of the clock, and the poll must see the time after it.
    return { poll: (onRead) => (this.#polled = Promise.resolve().then(() => this.served.poll(onRead))) };
  };

  override beforeStart = (): Promise<void> => this.served.check();

  /** Uploads the image, publishes the version, and names it in the rollout file. */
  release(number: number, { restartsBranch = false, rules = "" } = {}): void {
    const [version, image] = [`${number}.0.0`, imageOfVersion(number)];
    this.upload(image);
    const createdAt = formatTimestamp(this.clock.now());
    const images = [{ ref: `till:${number}`, digest: image.digest }];
    const objects = [configMap("shared"), configMap(`own-${number}`)];
    const bundle = signedBundle({ seq: number, version, floor: [1, 1], createdAt, images }, objects);
    this.repository.commit("bundles/pos", filesOfBundle(bundle), version, restartsBranch);
    this.name(number, rules);
  }

  name(number: number, rules = ""): void {
    const waves = rules.includes("waves:") ? "" : "waves: []\n";
    this.deploy(`kind: Rollout/v1\nbundle: pos\nversion: ${number}.0.0\nsites: {}\n${waves}${rules}`);
  }

  upload(image: TestImage): void {
    writeBlobs(this.folder, image);
    const now = new Date(this.clock.now());
    for (const digest of image.blobs.keys()) utimesSync(join(this.folder, imagePath.blob(digest)), now, now);
  }

  /** In each round, the time passes, the hub polls once, and all sites report. */
  async play(rounds: number, ms = 5_000): Promise<void> {
    for (let round = 0; round < rounds; round += 1) {
      this.clock.advance(ms);
      await this.settle();
      await Promise.all([...this.sites.values()].map((site) => site.report()));
      await this.settle();
    }
  }

  /** A command waits for all earlier tasks of the engine, even if it is refused. */
  override async settle(): Promise<void> {
    await this.#polled.catch(() => {});
    await super.settle();
    await this.hub.act({ run: "none", verb: "pause", who: "test", reason: "" }).catch(() => {});
    await super.settle();
  }

  override async kill(): Promise<void> {
    await this.#mirror?.stop();
    await super.kill();
  }

  override async end(): Promise<void> {
    await this.#mirror?.stop();
    await super.end();
  }

  assigned(): (string | undefined)[] {
    return [...this.sites.values()].map((site) => site.version("pos"));
  }

  /** Returns the numbers of the versions that a site finds in the mirror, oldest first. */
  async mirrored(): Promise<number[]> {
    const source = directorySource(this.folder);
    const versions = await source.versions((await source.heads()).get("bundles/pos") ?? "");
    return versions.map(({ version }) => Number.parseInt(version, 10)).toReversed();
  }

  countFiles(): number {
    return readdirSync(this.folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()).length;
  }
}
