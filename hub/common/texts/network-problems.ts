/** This file lists the faults of a site's network that leave the site online, and their cures. */
import type { SiteView } from "../contract/fleet.ts";
import { settingsText } from "./network-text.ts";

export interface NetworkProblem {
  key: string;
  /** Follows a number of sites. */
  title: string;
  /** Follows the name of the site. */
  reason: string;
  next: string;
}

export function networkProblems(site: SiteView): NetworkProblem[] {
  return [...unusableMirror(site), ...connectionProblems(site)];
}

/** Leaves out the images, which are shown with their bundle. */
export function connectionProblems(site: SiteView): NetworkProblem[] {
  return [...givenUpSettings(site), ...bypassedProxy(site)];
}

function unusableMirror({ bundles }: SiteView): NetworkProblem[] {
  const images = bundles.find((bundle) => bundle.images?.needsSetUp)?.images;
  if (images === undefined) return [];
  return [
    {
      key: "images",
      title: "with a node that cannot get its images",
      reason: `cannot download images: ${images.message}`,
      next: "Somebody must set up the node at the site. The update then continues by itself.",
    },
  ];
}

function givenUpSettings({ networkSettings }: SiteView): NetworkProblem[] {
  if (networkSettings?.state !== "given-up") return [];
  return [
    {
      key: "settings",
      title: "with network settings that do not work",
      reason: `the signed network settings are ${settingsText(networkSettings)}`,
      next: "Correct the settings with `skerry network set`, or remove them with `skerry network reset`.",
    },
  ];
}

/** What an offline site reported about its last connection is no longer true. */
export function bypassedProxy({ network, connection }: SiteView): NetworkProblem[] {
  if (network?.failedProxy === undefined || connection !== "online") return [];
  return [
    {
      key: "proxy",
      title: "with a proxy that has failed",
      reason: `connected without its proxy: ${network.proxyProblem ?? `${network.failedProxy} failed`}`,
      next: "Ask the site's network team to repair the proxy, or change it with `skerry network set --proxy`.",
    },
  ];
}
