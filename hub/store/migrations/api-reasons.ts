/** Hubs before 0.13.0 stored why a run was paused or reverted in the form of their API. */
import { allOf, NO_SITES, type Reason, WHOLE_RUN } from "../../rollout/model/reason.ts";

type Failures = Reason["sites"]["first"];

export type ApiReason =
  | { kind: "failures"; wave: string; failed: Failures; ended: number; over: string }
  | {
      kind: "cannotPass";
      wave: string;
      failed: Failures;
      counted: number;
      needed: number;
      broken?: true;
      harm?: Pick<Reason<"harmed">, "bundle" | "others">;
    }
  | { kind: "notReady"; failed: Failures; counted: number; needed: number }
  | {
      kind: "nobody";
      wave: string | null;
      sites: number;
      unhealthyBefore?: readonly string[];
      lostClaims?: readonly string[];
      stopsPods?: true;
    }
  | { kind: "silent"; sites: readonly string[]; of: number; atMost: string }
  /** A pause that had no kind of its own was stored as that of a person named `hub`. */
  | { kind: "person"; who: string; reason: string; crashes?: true; elsewhere?: true }
  | { kind: "file"; words: string };

export function reasonFromApi(old: ApiReason): Reason {
  switch (old.kind) {
    case "failures":
      return { kind: "failures", wave: old.wave, sites: allOf(old.failed), ended: old.ended, over: old.over };
    case "cannotPass": {
      const figures = { wave: old.wave, sites: allOf(old.failed), counted: old.counted, needed: old.needed };
      if (old.harm) return { kind: "harmed", ...figures, ...old.harm };
      return { kind: old.broken ? "stayed-broken" : "cannot-pass", ...figures };
    }
    case "notReady":
      return { kind: "not-ready", wave: null, sites: allOf(old.failed), counted: old.counted, needed: old.needed };
    case "nobody": {
      const { wave, sites: leftOut, lostClaims, unhealthyBefore } = old;
      if (old.stopsPods) return { kind: "no-pods", wave, sites: NO_SITES };
      if (lostClaims) return { kind: "lost-claims", wave, sites: named(lostClaims, "succeeded") };
      if (unhealthyBefore) return { kind: "unhealthy-before", wave, sites: named(unhealthyBefore, "failed"), leftOut };
      return { kind: "no-sites", wave, sites: NO_SITES, leftOut };
    }
    case "silent": {
      const sites = named(old.sites, "offline");
      return { kind: "too-many-offline", wave: null, sites, of: old.of, atMost: old.atMost };
    }
    case "file":
      return { kind: "file", ...WHOLE_RUN, message: old.words };
    case "person":
      if (old.crashes) return { kind: "crashes", ...WHOLE_RUN, message: old.reason };
      if (old.elsewhere) return { kind: "elsewhere", ...WHOLE_RUN, message: old.reason };
      return { kind: "person", ...WHOLE_RUN, who: old.who, reason: old.reason };
  }
}

function named(ids: readonly string[], outcome: Failures[number]["outcome"]): Reason["sites"] {
  return allOf(ids.map((site) => ({ site, outcome, code: null })));
}
