title: Reference
intro: |
  Every key of every file that you write, every command, every error code, and every exit code.
rules: |
  All files are YAML with one document. An unknown key is an error: it is refused with its file and
  line, so that no setting is ignored because of a typing mistake. It stops only the commands that
  need that file. Anchors, aliases and tags are not accepted. Text that looks like a number or a
  boolean, such as `"1.30"` or `"true"`, needs quotes.

  Editors with the YAML language server complete and check bundle and site files. `skerry init` puts
  their JSON Schemas into `schemas/`, and the first line of each new file points there. In an older
  fleet, and after an upgrade, write them with [`bundle schema`](commands.md#bundle-schema) and
  [`site schema`](commands.md#site-schema).
types:
  duration:
    meaning: Days, hours, minutes and seconds, in this order. `"0"` is no time.
    examples: [90s, 10m, 1h30m, 1d]
  percentage:
    meaning: From `0%` to `100%`, with up to three decimals.
    examples: [2%, 99.5%]
  name:
    meaning: Up to 63 lower-case letters, digits and hyphens. It begins and ends with a letter or a digit.
    examples: [pos, north-2]
  Git folder:
    meaning: >-
      A folder of [another repository](../bundles/repositories.md). `git` is its address, one of `tag`, `branch`,
      `semver` and `commit` chooses the commit, and `path` names the folder (default: the top folder).
    examples: [{ git: "git@git.example.com:shops/till.git", tag: v1.4.2, path: deploy }]
  site id:
    meaning: A name, but not `all`.
    examples: [s-0017]
  name pattern:
    meaning: A name, the beginning of a name followed by `*`, or `*` for all names.
    examples: [pos, "pos-*", "*"]
  version:
    meaning: >-
      Up to 63 letters, digits, dots, hyphens and plus signs. Use semantic versions: `requires` and `minAgent` compare
      them.
    examples: ["1.4.2", "2.0.0-rc.1"]
  digest:
    meaning: A SHA-256 digest, 64 hexadecimal digits. In configuration files also with `sha256:` in front.
    examples: [9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0]
  image digest:
    meaning: "`sha256:` and 64 hexadecimal digits."
    examples: ["sha256:9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0"]
  URL:
    meaning: An HTTP(S) address without a query or fragment.
    examples: ["https://example.com/fleet"]
  time:
    meaning: Date and time in UTC, in whole seconds.
    examples: ["2026-01-31T12:00:00Z"]
  label selector:
    meaning: >-
      Labels that a site must have, or `matchLabels` and `matchExpressions` as in Kubernetes. `{}` selects all sites.
    examples:
      - { ring: lab, region: north }
      - { matchExpressions: [{ key: ring, operator: NotIn, values: [lab] }] }
  labels:
    meaning: Label names and their values, as in Kubernetes.
    examples: [{ ring: lab, region: north }]
  label name:
    meaning: A label name as in Kubernetes, with or without a prefix.
    examples: [region, example.com/region]
  variable values:
    meaning: Names of variables (capital letters, digits and `_`) and their values.
    examples: [{ GREETING: hello, TILLS: 4 }]
  value:
    meaning: A text of up to 1024 characters, a number, `true` or `false`.
    examples: [hello, 4, true]
  version number:
    meaning: The epoch and the sequence number of a version. They order the versions of a bundle.
    examples: [[1, 14]]
