title: agent.yaml
intro: |
  The configuration of an agent: `skerry-agent run --config agent.yaml`. Paths are relative to the
  folder of the file, or begin with `~/`. `--print-config` prints the configuration with all
  defaults. How to run an agent: [agent.md](../sites/agent.md).
examples:
  - title: A site with a hub, with the agent outside of the cluster
    text: |
      fleet: shops
      site: s-0017
      dataDir: /var/lib/skerry
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      sources:
        - { git: "https://git.example.com/fleet.git", user: site, passwordFile: password, caFile: ca.pem }
        - { mirror: hub }
        - { mirror: "https://mirror.example.com/fleet", tokenFile: token }
        - { directory: /mnt/stick }
      poll: 5m
      images: { perSecond: 50kB, perDay: 200MB }
      kube: { server: "https://10.0.0.1:6443", tokenFile: kube-token, caFile: kube-ca.pem }
      hub: { url: "mqtts://127.0.0.1:443", caFile: proxy.pem }
      hold: { file: /run/till/open }
      owner:
        approve: true
        windows: [{ cron: "0 2 * * 0", for: 4h, zone: Europe/Berlin }]
      page: { listen: "127.0.0.1:9464" }
      reconnect: { within: 10s, atMost: 1m }
      keepalive: 45s
      clock: { syncedFile: /run/systemd/timesync/synchronized }
      wire: deflate
      log: info
  - title: A site without a hub
    text: |
      fleet: shops
      site: s-0018
      dataDir: /var/lib/skerry
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      sources: [{ git: "https://git.example.com/fleet.git" }]
      kube: { kubeconfig: /etc/rancher/k3s/k3s.yaml, context: default }
      adopt: always
      page: none
  - title: A machine that asks to become a site, without a join file
    text: |
      fleet: shops
      site: s-0019
      dataDir: /var/lib/skerry
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      sources: [{ git: "https://git.example.com/fleet.git" }]
      join: { url: "https://hub.example.com", caFile: hub.pem }
keys:
  fleet: The name of the fleet, as in `root.yaml`.
  site: The id of the site, as in its [site record](site.md).
  dataDir: The folder for the agent's database and keys. It must be on a local disk.
  root.digest: The SHA-256 digest of the root that the site trusts first. `skerry root show` prints it.
  poll: How often the agent polls its sources. Each wait is up to 10% shorter or longer. A connected site [skips polls](agent-rules.md#how-often-a-site-polls).
  images.perSecond: The most bytes of [images from a mirror](../bundles/image-mirror.md#limit-the-downloads) in a second.
  images.perDay: The most bytes of images in a day (UTC). An emergency rollout ignores both limits.
  hub.url: The address of the hub, if it is not the one in the root, as with a tunnel or a relay.
  hub.caFile: Certificates (PEM) that are trusted for the hub in addition to those of the root, as with a proxy that inspects TLS.
  adopt: >-
    `always`: the site has no hub and takes the newest version that its record and the scope of the bundle allow. Not
    with `hub`.
  hold.file: While this file exists, the site starts nothing new. Its first line is the reason.
  owner.approve: If `true`, nothing new starts until somebody at the site has run `skerry-agent approve`.
  owner.windows[].cron: When the window opens, as a cron line with five fields.
  owner.windows[].for: How long the window stays open.
  owner.windows[].zone: As `zone` in a [rollout file](rollout.md), but `site` is not allowed.
  page: "`none`: no site page and no metrics over HTTP."
  page.listen: The address and port of the site page and of `/metrics`.
  reconnect.within: After a lost connection, the agent waits a random time up to this long before it tries again.
  reconnect.atMost: The longest wait between two further attempts. For two minutes after a lost connection, the agent also waits no longer than `within` or 10 s, whichever is longer.
  keepalive: >-
    The time between pings on an idle connection to the hub, up to 18 hours. With `60s`, a
    WebSocket gets 45 s, because many proxies cut it after a minute. The site uses a
    [shorter time](network-rules.md#keep-alive) only if its network cuts idle connections.
  clock.syncedFile: A file that exists while the clock of the host is synchronised. The agent also asks the kernel.
  wire: "`plain` sends messages uncompressed, so that `mosquitto_sub` shows them. Both forms are signed."
  log: The lowest level of messages in the log.
  sources[].git: The HTTP(S) address of the fleet repository.
  sources[].mirror: "`hub` for the [mirror of the hub](../bundles/mirror.md#the-hubs-own-mirror) that the root names, or the HTTP(S) address of another mirror."
  sources[].directory: A folder with the files of a mirror, such as a USB drive. Takes no credentials.
  sources[].user: The user for HTTP basic authentication. Goes with `passwordFile`.
  sources[].passwordFile: The file with the password of `user`.
  sources[].tokenFile: The file with a bearer token. Not with `user`.
  sources[].caFile: The CA certificates (PEM) that the server's certificate is checked against, instead of the usual ones.
  kube.kubeconfig: The path of a kubeconfig file. Not with `server`, `tokenFile` or `caFile`.
  kube.context: The context of `kubeconfig` that names the cluster.
  kube.server: The address of the API server.
  kube.tokenFile: The file with a token for the API server.
  kube.caFile: The CA certificates (PEM) of the API server.
  join: >-
    Lets a new machine ask a hub to become a site. If you give the path of a join file, leave out `fleet`,
    `site` and `root`, which the join file has, and every other key that it has.
  join.url: "Without a join file: the address of the hub. `site` is then the site that the machine asks to be."
  join.caFile: The certificates (PEM) to trust for the hub, instead of the public authorities.
defaults:
  images.perSecond: no limit
  images.perDay: no limit
  hub.url: from the root
  hub.caFile: only those of the root
  adopt: the hub decides
  hold.file: "`hold` in `dataDir`"
  kube.context: the current context
  kube.server: "`KUBERNETES_SERVICE_HOST`"
  kube.tokenFile: the pod's service account
  kube.caFile: the pod's service account
sections:
  owner: >-
    Lets the owner of the site [decide when something new starts](remote-sites.md#the-owners-settings). With
    `windows`, it starts only while one of them is open.
  sources: >-
    Where the agent reads signed content. It asks the sources in this order, and the next one if a source fails or
    lacks something. Each entry has one of `git`, `mirror` and `directory`.
  kube: How the agent reaches the API server. In a pod, leave it out.
