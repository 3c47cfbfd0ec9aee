/**
 * These are the answers of the tools, the registries, the hub and the other bundles. A check that
 * needs one exports a function that says when, so that most releases read almost none of them.
 */

import type { SiteView } from "../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { LabelSelector } from "../../shared/contract/documents/schema-types.ts";
import type { AppError } from "../../shared/errors.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { SiteAgent } from "../agents/site-agents.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { SiteDraft } from "../sign/write-site-records.ts";
import type { Findings } from "./findings.ts";

export interface CheckFacts {
  /** The policies, cosign, Git and the comparison of secret values have found these. */
  ofTools: Findings;
  /** The build and the policies give the released version these warnings. */
  releasedWarnings: readonly string[];
  /** The sources of `versionsWithUsedNames` had these names under `accept`. */
  releasedAcceptances: readonly string[];
  hub: HubFacts;
  images: ImageFacts;
  /** These are the drafts of the sites whose records lack a value, or have a wrong one. */
  drafts: ReadonlyMap<string, SiteInputs>;
  /** Names, by site, the secret variables that have a value which is not in its record yet. */
  unsealed: ReadonlyMap<string, readonly string[]>;
  /** These are the newest versions of all other bundles, if this one may take what they need. */
  neighbours: readonly BundleVersion[];
  /** These bundles have an object that this version adds, drops or marks for a move. */
  otherBundles: readonly OtherBundle[];
  /** These earlier versions have a Job that this one lacks, and are not in the baseline. */
  versionsWithJobs: readonly BundleVersion[];
  /** For a version of the agent, these versions of other bundles need a newer agent. */
  needNewerAgent: readonly BundleManifest[];
}

/** A field is null if the hub has not said it. */
export interface HubFacts {
  version: string | null;
  agents: readonly SiteAgent[] | null;
  /** Retired sites are left out. */
  sites: readonly SiteView[] | null;
}

export interface ImageFacts {
  /** These images have a registry that can be asked. */
  digests: readonly string[];
  /** The images travel through a mirror for these platforms. It is null without such a mirror. */
  mirrored: readonly string[] | null;
  /** Maps a digest to the error with which the registry has answered for it. */
  refused: ReadonlyMap<string, AppError>;
  /** Says why an image does not fit a platform. A key is a digest, a space and the platform. */
  mismatches: ReadonlyMap<string, AppError>;
}

/** This is a bundle's scope, or the settings of some rollouts. */
export type Selection = readonly { sites: LabelSelector }[];

/** These fields of a site's record or draft decide which values its bundles get. */
export type SiteInputs = Pick<SiteDraft, "id" | "labels" | "values" | "bundles" | "retired">;

/** Describes one state of another bundle. Its objects are keyed by `identityOf`. */
export interface OtherContent {
  name: string;
  scope: BundleManifest["scope"];
  objects: ReadonlyMap<string, KubeObject>;
  /** This is null if the folder cannot be built yet, so that its objects are not final. */
  version: BundleVersion | null;
}

export interface OtherBundle {
  name: string;
  /** This is the newest published version, or null if there is none or it is of no concern. */
  released: OtherContent | null;
  /** The next release of the bundle will have this content. */
  next: OtherContent;
  rollouts: Selection;
  /** These of its rollouts remove the bundle from some sites. */
  removals: readonly (Selection[number] & { name: string; file: string })[];
  /** For the receiver of objects, this maps the short digests that sites report to versions. */
  running: ReadonlyMap<string, BundleVersion>;
}

export const NO_FACTS: CheckFacts = {
  ofTools: {},
  releasedWarnings: [],
  releasedAcceptances: [],
  hub: { version: null, agents: null, sites: null },
  images: { digests: [], mirrored: null, refused: new Map(), mismatches: new Map() },
  drafts: new Map(),
  unsealed: new Map(),
  neighbours: [],
  otherBundles: [],
  versionsWithJobs: [],
  needNewerAgent: [],
};
