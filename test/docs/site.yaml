title: Site records
intro: |
  A site record says which labels a site has and which bundles it may run. You write
  `sites/<id>.yaml`. `skerry site sign sites/<id>.yaml --key KEY` writes `sites/<id>.json` and its
  signature, which sites and the hub verify.
examples:
  - title: A site with secrets
    text: |
      id: s-0017
      displayName: Kiel Harbour
      address: Am Kai 1, 24103 Kiel
      labels: { ring: shop, region: north, zone: Europe.Berlin }
      bundles: [pos, "base-*"]
      reportKeys: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOpKbGPinFIKvvVQexMuxfmVR3auvr57kkIe6mkURtIs"]
      box: age1kdmva29kgtjxfyyzv78fjfw6t5kxj2dk6wq7hz8u39vn53wdeewqnsw482
      groups: [north]
      values: { pos: { GREETING: welcome, TILLS: 4 } }
  - title: A site that gets a new machine
    text: |
      id: s-0018
      labels: { ring: shop }
      bundles: [pos]
      reportKeys:
        - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOpKbGPinFIKvvVQexMuxfmVR3auvr57kkIe6mkURtIs
        - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIqHX/8es4RRV3rNWv7kBUVlaN18ieCQhjoFV7x69J8X
      floors: { pos: [1, 14] }
  - title: A site that has closed
    text: |
      id: s-0019
      labels: { ring: shop }
      bundles: [pos]
      reportKeys: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIqHX/8es4RRV3rNWv7kBUVlaN18ieCQhjoFV7x69J8X"]
      retired: true
keys:
  id: The id of the site, the same as `site` in its `agent.yaml`.
  displayName: A name for people. Commands and the web UI show it next to the id.
  address: Where the site is, for people.
  labels: >-
    Labels that bundles and rollouts select sites by. The label `zone` is the site's time zone, with dots
    instead of slashes.
  bundles: The bundles that the site may run. A `*` at the end matches any ending.
  reportKeys: The public key that the agent prints at its first start. Two while a machine is replaced.
  values: >-
    Values for variables, by bundle. They replace the values of rollouts and the defaults of the bundle. The name `skerry-site` is reserved. Under it, `site accept` notes `HOSTNAME` and `SERIAL` of the machine, and the signed form has the display
    name and the address, so that agents of every version can read the record.
  box: The public key that the agent prints at its first start for secrets.
  groups: Groups of sites. The site can decrypt the [secrets](../bundles/secrets.md) of these groups. Needs `box`.
  floors: >-
    The lowest version of each bundle that the site may take, as epoch and sequence number. Set it when you replace a
    machine. `skerry bundle ls` shows both numbers.
  retired: If `true`, the site keeps what it runs, takes nothing new, and rollouts leave it out.
signed:
  fleet: The fleet of the root.
  number: Rises with every change. A site refuses a record with a lower number than the one it has.
  createdAt: When the record was written.
  root: The number of the newest root at that time. A site needs this root to accept the record.
  groups: The private key of each group, encrypted for the site's `box`.
