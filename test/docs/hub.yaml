title: hub.yaml
intro: |
  The configuration of a hub: `skerry-hub run --config hub.yaml`. Paths are relative to the folder of
  the file, or begin with `~/`. `--print-config` prints the configuration with all
  defaults. How to run a hub: [hub.md](../hub/hub.md).
examples:
  - title: A hub that reports to GitLab
    text: |
      fleet: shops
      dataDir: /var/lib/skerry-hub
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      repository:
        git: "https://git.example.com/shops/fleet.git"
        user: hub
        passwordFile: password
        caFile: ca.pem
        status:
          kind: gitlab
          api: "https://git.example.com"
          project: shops/fleet
          tokenFile: status-token
          caFile: ca.pem
          page: "https://hub.example.com"
      poll: 30s
      assignKey: assign
      mqtt: { host: 127.0.0.1, port: 1883 }
      http: { host: 127.0.0.1, port: 8080, tokenFile: token, hookSecretFile: hook-secret, names: [hub.example.com] }
      tls:
        names: [hub.example.com]
        certFile: hub.crt
        keyFile: hub.key
        https: { host: "::", port: 443 }
        mqtts: { host: "::", port: 8883 }
      alerts: { alertmanager: { url: "https://alerts.example.com", tokenFile: alerts-token } }
      lease: 15s
      assignmentsExpire: 30d
      log: info
  - title: A hub with an identity provider and alerts
    isInGuide: true
    text: |
      fleet: shops
      dataDir: /var/lib/skerry-hub
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      repository: { git: "https://git.example.com/shops/fleet.git" }
      assignKey: assign
      mqtt: { port: 1883 }
      http: { port: 8080 }
      login:
        required: true
        provider:
          issuer: "https://login.example.com/realms/shops"
          clientId: skerry
          clientSecretFile: oidc-secret
          groupsClaim: groups
          scopes: [profile, email, groups]
          caFile: ca.pem
        groups:
          - { group: platform, roles: [admin] }
          - { group: pos-north, roles: [operator], bundles: ["pos*"], sites: { team: north } }
      alerts:
        page: "https://hub.example.com"
        offline: 1h
        stuck: 2h
        backup: 7d
        certificate: 14d
        slack: { urlFile: slack-address }
        teams: { urlFile: teams-address }
        webhook: { url: "https://pager.example.com/skerry", secretFile: pager-secret, caFile: ca.pem }
        alertmanager: { url: "https://alerts.example.com", user: hub, passwordFile: alerts-password, caFile: ca.pem }
        email:
          server: "smtp://mail.example.com"
          user: skerry
          passwordFile: mail-password
          caFile: ca.pem
          from: skerry@example.com
          to: [operations@example.com]
  - title: A hub with PostgreSQL, which reads the repository over SSH
    isInGuide: true
    text: |
      fleet: shops
      dataDir: /var/lib/skerry-hub
      store:
        postgres: "postgres://skerry@db.example.com/skerry"
        passwordFile: db-password
        caFile: db-ca.pem
        externalBackups: false
      monitoring: { host: 10.0.0.5, port: 9090 }
      backupDir: /backup/hub
      leaderUrl: "https://hub.internal:8443"
      retention: 90d
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      repository:
        git: "git@git.example.com:shops/fleet.git"
        sshKeyFile: deploy-key
        hostKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKmh8DFGZwsjAq/M9On65AChz0IOrNTX5q+UFSGr/xAF]
      assignKey: assign
      mqtt: { port: 1883 }
      http: { port: 8080 }
  - title: The shortest one, with a token for Git
    text: |
      fleet: shops
      dataDir: /var/lib/skerry-hub
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      repository: { git: "https://git.example.com/shops/fleet.git", tokenFile: git-token }
      assignKey: assign
      mqtt: { port: 1883 }
      http: { port: 8080 }
  - title: Sites connect to an MQTT cluster
    isInGuide: true
    text: |
      fleet: shops
      dataDir: /var/lib/skerry-hub
      root: { digest: 9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0 }
      repository: { git: "https://git.example.com/shops/fleet.git", tokenFile: git-token }
      assignKey: assign
      broker:
        url: "mqtts://broker.example.com:8883"
        user: hub
        passwordFile: broker-password
        caFile: broker.crt
        tokenFile: broker-token
      http: { host: 10.0.0.5, port: 8080, names: [hub.example.com] }
keys:
  fleet: The name of the fleet, as in `root.yaml`.
  dataDir: The folder for the hub's database and its clone of the fleet repository. It must be on a local disk.
  backupDir: The folder for the hub's [daily backups](../hub/hub.md#back-up-and-restore).
  store.postgres: >-
    The address of a database in PostgreSQL, for [hubs on several machines](../hub/production.md#postgresql). Without `store`,
    the hub uses SQLite in `dataDir`.
  store.passwordFile: The file with the password for PostgreSQL.
  store.externalBackups: >-
    `true`: you back this database up yourself, for example with `pg_dump` or snapshots. The hub then makes no
    backups.
  store.caFile: The CA certificates (PEM) that PostgreSQL's certificate is checked against. The connection then uses TLS.
  root.digest: The SHA-256 digest of the root that the hub trusts first. `skerry root show` prints it.
  poll: How often the hub polls the fleet repository.
  assignKey: >-
    The file of the hub's private key: ed25519, in OpenSSH format, without a passphrase. The root names it in
    `roles.assign`.
  mqtt.host: The address that the MQTT broker listens on.
  mqtt.port: The port of the MQTT broker. `0` takes a free one. Without `mqtt`, `tls` or `broker` is required.
  broker.url: The address of the broker. The hub uses `mqtt://` only if the name leads to a private address.
  broker.user: The hub's account at the broker. Goes with `passwordFile`.
  broker.passwordFile: The file with the password of `user`.
  broker.caFile: The certificates (PEM) that the broker's certificate is checked against, instead of the usual ones.
  broker.tokenFile: >-
    The file with the token that the broker sends when it checks a site's login, at least 16 characters.
  tls.names: Host names by which sites and people reach the hub.
  tls.certFile: The file of the hub's certificate (PEM). Goes with `keyFile`.
  tls.keyFile: The file of the certificate's private key (PEM).
  tls.https.host: The address that the web UI, the API and MQTT over WebSocket listen on. `::` means all addresses, also on a machine without IPv6. `0.0.0.0` means only IPv4.
  tls.https.port: Their port. `0` takes a free one.
  tls.mqtts.host: The address that MQTT with TLS listens on.
  tls.mqtts.port: Its port. `0` takes a free one.
  monitoring.host: The address for [probes and metrics](hub-rules.md#probes-and-metrics), on which a standby listens too. `::` means all addresses.
  monitoring.port: Their port, which has no TLS and no login. `0` takes a free one.
  leaderUrl: The HTTP(S) address at which a standby reaches the leader, to copy images.
  lease: If the hub does not renew its lease for this long, another hub with the same store may take over.
  assignmentsExpire: How long a site may start the version that it was assigned without hearing from the hub again.
  retention: The hub deletes runs, events, versions and images that are older than this, unless [sites still need them](hub-rules.md#what-the-hub-keeps). By default, it keeps all runs, versions and images.
  log: The lowest level of messages in the log.
  repository.git: The HTTP(S) or [SSH](../hub/hub.md#read-the-repository-over-ssh) address of the fleet repository, or its folder if the hub's machine has `git`.
  repository.sshKeyFile: The file with the private deploy key, in OpenSSH format and without a passphrase. Required for SSH.
  repository.hostKeys: The public host keys of the Git server. The hub refuses every other key. Required for SSH.
  repository.user: The user for HTTP basic authentication. Goes with `passwordFile`.
  repository.passwordFile: The file with the password of `user`.
  repository.tokenFile: The file with a bearer token. Not with `user`.
  repository.caFile: The CA certificates (PEM) that the server's certificate is checked against, instead of the usual ones.
  repository.status.kind: The kind of the Git server. `gitea` is also for Forgejo.
  repository.status.api: "The address of the server's API without a path, as in `https://api.github.com`."
  repository.status.project: The path of the project. At GitLab, with all groups.
  repository.status.tokenFile: The file with a token that may write commit statuses.
  repository.status.caFile: As `repository.caFile`, for this server.
  repository.status.page: The address of the web UI, which the commit status links to.
  http.host: The address that the web UI and the API listen on.
  http.port: The port of the web UI and the API without TLS. `0` takes a free one. Required without `tls`.
  http.tokenFile: >-
    The file with a shared token for the API, at least 16 characters. It may do everything except approve. People can
    have [tokens of their own](../hub/people.md).
  http.hookSecretFile: The file with the secret of the Git server's webhook, at least 16 characters.
  http.names: Host names that people reach the web UI by. The hub refuses requests for other names.
  alerts.page: The address of the web UI, for links in messages.
  alerts.offline: How long a site must be offline, or a version suspect, before an alert.
  alerts.stuck: How long a fault or an update at an online site may last before an alert.
  alerts.backup: How old the newest backup may get before an alert.
  alerts.certificate: How long before its certificate expires the hub sends an alert.
  alerts.webhook.url: The address that gets each alert as JSON.
  alerts.webhook.secretFile: "The file with the secret of the signature in `X-Hub-Signature-256`."
  alerts.webhook.caFile: As `repository.caFile`, for this server.
  alerts.slack.urlFile: The file with the address of an incoming webhook of Slack. Anyone with this address can post there.
  alerts.teams.urlFile: The file with the address of a workflow of Microsoft Teams.
  alerts.alertmanager.url: The address of Alertmanager.
  alerts.alertmanager.user: As `repository.user`.
  alerts.alertmanager.passwordFile: As `repository.passwordFile`.
  alerts.alertmanager.tokenFile: As `repository.tokenFile`.
  alerts.alertmanager.caFile: As `repository.caFile`, for this server.
  alerts.email.server: >-
    The mail server. `smtps://` is TLS from the start, on port 465. `smtp://` changes to TLS, on port 587; without TLS
    only in a private network.
  alerts.email.user: The user at the mail server. Goes with `passwordFile`.
  alerts.email.passwordFile: The file with the password of `user`.
  alerts.email.caFile: As `repository.caFile`, for this server.
  alerts.email.from: The sender.
  alerts.email.to: The recipients.
  login.required: With `false`, anyone who reaches the port without TLS can view the whole fleet and read the mirror. The port with TLS always needs a login.
  login.provider.issuer: The address of the OpenID provider.
  login.provider.clientId: The id of the hub at the provider.
  login.provider.clientSecretFile: The file with the hub's secret at the provider.
  login.provider.groupsClaim: The claim that lists the groups of a person. Dots lead into a nested claim.
  login.provider.scopes: The scopes that the hub asks for, in addition to `openid`.
  login.provider.caFile: As `repository.caFile`, for this server.
  "login.groups[].group": A group, as the provider names it. Several entries for one group add up.
  "login.groups[].roles": What its members may do.
  "login.groups[].bundles": The roles count only for these bundles.
  "login.groups[].sites": The roles count only at sites with these labels.
defaults:
  login.provider.clientSecretFile: a client without a secret
  "login.groups[].bundles": all bundles
  "login.groups[].sites": all sites
  alerts.page: no link
  login.provider.scopes: "`profile`, `email`, `groups` and `offline_access`, where the provider offers them"
  leaderUrl: the hubs in the root
  http.port: no port without TLS
  http.tokenFile: no shared token
  http.hookSecretFile: no webhook
  http.names: "`http.host`"
  backupDir: "`backups` in `dataDir`"
  broker.user: no login
  broker.caFile: public authorities
  broker.tokenFile: no broker may ask
  tls.certFile: the hub creates a certificate
  repository.status.page: no link
sections:
  alerts: Who is told of problems, and after which time. See [how to set up alerts](../operate/monitoring.md#alerts).
  repository: >-
    The fleet repository, and where the hub reports the state of each rollout as a commit status (`status`).
  store: A database on a server. See [how to set it up](../hub/production.md#postgresql).
  http: The web UI and the API. The token and the secret also count at `tls.https`.
  login: How people sign in, and what they may do. See [People and roles](../hub/people.md).
  broker: |-
    An MQTT broker or cluster outside of the hub, in place of `mqtt` or next to it. Without `mqtt`,
    the built-in broker is off, also on the TLS port. To set it up, see
    [mqtt-cluster.md](../hub/mqtt-cluster.md).
  tls: One address for the open internet. See [how to set it up](../hub/hub.md#over-the-internet).
