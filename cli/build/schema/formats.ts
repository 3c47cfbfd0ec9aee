/** This file has Kubernetes' rules for strings, under the format names that the schemas use. */

const LABEL = "[a-z0-9](?:[-a-z0-9]*[a-z0-9])?";
const SUBDOMAIN = new RegExp(`^${LABEL}(?:\\.${LABEL})*$`);
const DNS_LABEL = new RegExp(`^${LABEL}$`);
const WORD = /^[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?$/;
/** Matches the placeholder for an encrypted value of a Secret. */
const SEALED = /^sealed:[0-9a-f]{16}$/;

export interface TextRule {
  fits(text: string): boolean;
  /** Completes the sentence "must be ...". */
  description: string;
}

export const TEXT_RULES: Readonly<Record<string, TextRule>> = {
  "dns-label": {
    fits: (text) => text.length <= 63 && DNS_LABEL.test(text),
    description: "lower-case letters, digits and `-`, at most 63, with a letter or digit at both ends",
  },
  "dns-subdomain": {
    fits: (text) => text.length <= 253 && SUBDOMAIN.test(text),
    description: "lower-case letters, digits, `-` and `.`, with a letter or digit at both ends of each part",
  },
  "path-segment": {
    fits: (text) => !/[/%]/.test(text) && text !== "." && text !== "..",
    description: "text without `/` and `%`",
  },
  "label-key": {
    fits: isLabelKey,
    description:
      "a name such as `app` or `example.com/app`: letters, digits, `-`, `_` and `.`, at most 63, and no capitals before the `/`",
  },
  "annotation-key": {
    fits: (text) => isLabelKey(text.toLowerCase()),
    description: "a name such as `app` or `example.com/app`: letters, digits, `-`, `_` and `.`, at most 63",
  },
  "label-value": {
    fits: (text) => text === "" || (text.length <= 63 && WORD.test(text)),
    description: "letters, digits, `-`, `_` and `.`, at most 63, with a letter or digit at both ends, or empty",
  },
  "port-name": {
    fits: (text) => /^(?=.*[a-z])[a-z0-9]+(?:-[a-z0-9]+)*$/.test(text) && text.length <= 15,
    description: "lower-case letters, digits and single `-`, at most 15, with a letter in it",
  },
  "variable-name": { fits: (text) => /^[ -<>-~]+$/.test(text), description: "a name without `=`" },
  "file-name": {
    fits: (text) => text.length <= 253 && /^(?!\.\.?$)(?!\.\.)[-._a-zA-Z0-9]+$/.test(text),
    description: "a name of letters, digits, `-`, `_` and `.`, at most 253",
  },
  byte: {
    fits: (text) => SEALED.test(text) || isBase64(text.replaceAll(/[\r\n]/g, "")),
    description: "Base64; plain text belongs under `stringData`",
  },
  quantity: {
    fits: (text) => /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[numkMGTPE]|[KMGTPE]i|[eE][+-]?\d+)?$/.test(text.trim()),
    description: "a quantity, such as 500m, 0.5 or 128Mi",
  },
  "date-time": {
    fits: (text) => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/i.test(text),
    description: "a time, such as 2026-01-31T08:00:00Z",
  },
};

function isLabelKey(text: string): boolean {
  const [name = "", prefix, more] = text.split("/").toReversed();
  if (more !== undefined || name.length > 63 || !WORD.test(name)) return false;
  return prefix === undefined || (prefix.length <= 253 && SUBDOMAIN.test(prefix));
}

function isBase64(text: string): boolean {
  return text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text);
}

/** The names of these kinds follow another rule than `dns-subdomain`. */
const NAME_RULES: Readonly<Record<string, string>> = {
  Namespace: "dns-label",
  Service: "dns-label",
  "ClusterRole.rbac.authorization.k8s.io": "path-segment",
  "ClusterRoleBinding.rbac.authorization.k8s.io": "path-segment",
  "Role.rbac.authorization.k8s.io": "path-segment",
  "RoleBinding.rbac.authorization.k8s.io": "path-segment",
  "ClusterTrustBundle.certificates.k8s.io": "path-segment",
  "IPAddress.networking.k8s.io": "path-segment",
};

/** Returns the rule for an object's name. An unknown kind may accept almost any name. */
export function nameRuleFor(kind: string, isDefined: boolean): string {
  return NAME_RULES[kind] ?? (isDefined ? "dns-subdomain" : "path-segment");
}
