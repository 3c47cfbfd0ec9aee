title: root.yaml
intro: |
  `root.yaml` says who may sign what in a fleet. `skerry root init --from root.yaml` and
  `skerry root rotate --from root.yaml` write it to `root/<number>.json`, which is signed and which
  every site and hub verifies. How roles and thresholds work: [trust.md](../security/trust.md). Paths are
  relative to the folder of `root.yaml`.
examples:
  - title: A fleet with all roles
    text: |
      fleet: shops
      keys:
        ada: keys/ada.pub
        bob: keys/bob.pub
        hub: keys/hub.pub
        timer: keys/timer.pub
      roles:
        root: { keys: [ada, bob], threshold: 2 }
        site: { keys: [ada, bob], threshold: 1 }
        assign: { keys: [hub], threshold: 1 }
        head: { keys: [timer], threshold: 1 }
        move: { keys: [ada, bob], threshold: 1 }
      head: { freshFor: 2d }
      hubs: [{ url: "mqtt://hub.example.com:1883", ca: "" }]
      rights: follow
      bundles:
        - pattern: "pos*"
          keys: [ada, bob]
          threshold: 1
          epoch: 1
          namespaces: [shop, "shop-*"]
          kinds: ["*", Namespace]
          podSecurity: restricted
keys:
  fleet: The name of the fleet. It can never change.
  keys: The name of each public key, with the path of its `.pub` file.
  roles.root: Signs roots. A new root needs enough signatures by the old root's keys and by its own.
  roles.site: Signs [site records](site.md).
  roles.assign: Signs the messages of the hub. Each hub has one of these keys as its `assignKey`.
  roles.head: Signs `head.json`, which names the newest versions, so that sites notice withheld news.
  roles.move: Signs an order for each rollout file. With this role, the hub refuses files without an order.
  head.freshFor: How old the newest `head.json` may be before updates count as possibly withheld. Goes with `roles.head`.
  hubs[].url: The address of a hub. Agents try the addresses with TLS (`mqtts://`) in order, and then those without (`mqtt://`).
  hubs[].ca: The path of a certificate (PEM) that must vouch for the hub, or `""` for the public authorities. Sites check its key, and ignore its dates.
  rights: >-
    How agents get their RBAC rights. With `follow`, an agent grants itself the rights that a new root
    asks for, and so is as powerful as `cluster-admin`: [agent.md](../sites/agent.md#rights).
  bundles[].pattern: The bundles of this delegation. If several match a bundle, the most specific one counts.
  bundles[].keys: The names of the keys that may sign these bundles.
  bundles[].threshold: >-
    How many different keys must sign each version. At least 2 if the delegation names the namespace
    `skerry-system`, or kinds that give rights over the cluster.
  bundles[].epoch: Sites accept new versions of this epoch only. Raise it when a key was stolen.
  bundles[].namespaces: The namespaces that objects of these bundles may be in. A `*` at the end matches any ending.
  bundles[].kinds: >-
    The kinds that these bundles may contain. Kinds without a namespace, and kinds that give rights over the
    cluster, must be named without `*`.
  bundles[].podSecurity: The Pod Security level that the pods of these bundles must conform to.
  role.keys: The names of the keys that have this role.
  role.threshold: How many different keys must sign.
defaults:
  roles.head: no `head.json`
  roles.move: no orders
  rights: "`fixed`"
  bundles[].podSecurity: "`baseline`"
sections:
  roles: Who may sign the documents of the fleet.
  bundles: Who may sign which bundles, and what these may contain.
  role: Each role has these keys.
signed:
  number: Rises by one with every root.
  createdAt: When the root was written.
  keys: The public keys themselves, as OpenSSH lines.
