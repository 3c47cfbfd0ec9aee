title: bundle.yaml
intro: |
  `bundles/<name>/bundle.yaml` says what a version of a bundle consists of. `skerry bundle build
  bundles/<name>` makes the signed form, `bundle.json`, from it. How to build a bundle:
  [build.md](../bundles/build.md). Paths are relative to the folder of the file.
examples:
  - title: Plain manifests, with every policy
    text: |
      kind: BundleSource/v1
      name: pos
      version: 1.4.2
      content: { manifests: manifests }
      scope:
        - { sites: { ring: lab } }
        - { sites: { role: store }, after: 24h }
      variables:
        GREETING: { default: hello, enum: [hello, welcome], settable: hub }
        TILLS: { type: integer, min: 1, max: 20, default: 1 }
        HOST: { pattern: "^[a-z]{1,20}$", default: till }
        REGION: { label: region, default: none }
      overlays: [{ sites: { region: north }, patch: overlays/north.yaml }]
      secrets: ["secrets/*.sops.yaml"]
      phases:
        - { name: database, objects: { namespace: shop, name: db } }
        - { name: migrate, objects: { kind: Job }, noReturn: true }
      health:
        holdFor: 2m
        deadline: 10m
        hubCheck: false
        rules: [{ apiVersion: example.com/v1, kind: Till, cel: "object.status.phase == 'Open'" }]
        checks:
          - { name: till, service: shop/till, port: 80, http: { path: /healthz }, interval: 5s }
          - name: errors
            service: monitoring/prometheus
            port: web
            prometheus: { query: "rate(till_errors_total[1m])", min: 0, max: 0.1, allowNoData: true }
            initialDelay: 2m
            failureThreshold: 5
          - { name: link, hub: {} }
      logs: { sites: { ring: lab } }
      repair: { sites: {}, restart: true, suspendAtMost: 4h }
      actions:
        printer-test:
          description: Prints a test receipt.
          job: actions/printer-test.yaml
          sites: {}
          timeout: 1m
          minInterval: 30s
          maxPerDay: 20
          parameters: { PRINTER: { enum: [front, back], default: front }, COPIES: { pattern: "^[1-9]$" } }
      drift:
        mode: correct
        ignore:
          - { apiVersion: apps/v1, kind: Deployment, namespace: shop, name: till, paths: [/spec/replicas] }
          - { kind: Deployment, paths: [/spec/template/spec/containers/0/image], only: digest }
      requires: [{ bundle: base, atLeast: 2.1.0 }]
      movesTo: till
      restartOnChange: false
      rerunOnSecretChange: { make-user: true, migrate: false }
      recreate: [{ kind: Deployment, namespace: shop }]
      prune: { share: 30%, allow: [{ kind: PersistentVolumeClaim, name: old }] }
      hold: { atMost: 12h }
      floor: previous
      from: 1.2.0
      epoch: 2
      minAgent: 0.2.0
      secretVariables: [DB_PASSWORD]
      plainSecrets: [shop/demo]
      accept: [reverted:1.4.1]
      clusterScoped: [ClusterIssuer.cert-manager.io]
      checks: [{ cel: "object.kind != 'Pod'", message: no bare pods }]
  - title: A chart of a repository, with a kustomization from Git
    isInGuide: true
    text: |
      kind: BundleSource/v1
      name: till
      version: 1.0.0
      content:
        helm: { repository: "https://charts.example.com", name: till, version: "6.x" }
        namespace: shop
        kustomize: { git: "https://git.example.com/shops/till.git", semver: "1.x", path: deploy/store }
      scope: [{ sites: {} }]
  - title: Several charts
    isInGuide: true
    text: |
      kind: BundleSource/v1
      name: pos
      version: 1.0.0
      content:
        charts:
          - { helm: till, releaseName: till, namespace: shop, values: till.yaml, skipHooks: [cleanup] }
          - helm: { repository: "oci://registry.example.com/charts", name: db, version: 16.1.0 }
            releaseName: db
            namespace: shop
      scope: [{ sites: {} }]
      overlays: [{ sites: { size: large }, values: large.yaml, releaseName: till }]
  - title: A Helm chart
    isInGuide: true
    text: |
      kind: BundleSource/v1
      name: monitoring
      version: 0.3.0
      content:
        helm: chart
        releaseName: metrics
        values: [values.yaml, production.yaml]
        namespace: monitoring
        apiVersions: [monitoring.coreos.com/v1]
        kubeVersion: "1.33"
        skipHooks: [cleanup, "ping-*"]
      scope: [{ sites: {} }]
      overlays: [{ sites: { size: large }, values: values/large.yaml }]
      images:
        - { name: registry.example.com/till, semver: ">=1.4.0 <2" }
        - { name: registry.example.com/scale, pattern: '^main-[0-9a-f]+-(\d+)$' }
        - { name: postgres, tag: "17.6" }
      cosign:
        - { images: "registry.example.com/*", key: cosign.pub, transparencyLog: false }
        - { images: ghcr.io/shops/screen, identity: builds@example.com, issuer: "https://accounts.google.com" }
        - images: "ghcr.io/shops/*"
          identityPattern: '^https://github\.com/shops/.+$'
          issuer: https://token.actions.githubusercontent.com
      rollouts: [pos-staging, pos]
      imageMirror: { platforms: [linux/amd64, linux/arm64], hub: true }
  - title: A hotfix
    isInGuide: true
    text: |
      kind: BundleSource/v1
      name: pos
      base: 1.4.2
      images: [{ name: registry.example.com/till, tag: 1.4.9 }]
  - title: A version that removes the bundle
    isInGuide: true
    text: |
      kind: BundleSource/v1
      name: pos
      version: 2.0.0
      remove: true
      scope: [{ sites: {} }]
      accept: [removal:pos]
keys:
  kind: The format of the file.
  name: The name of the bundle. A delegation in the [root](root.md) must match it.
  version: The version. A published version is never replaced, so each release needs a new one. `skerry release` raises it.
  base: >-
    Makes the folder a [hotfix](release-rules.md#hotfixes) of this version. The folder then has only the files and keys
    that differ, and needs neither `version` nor `scope`.
  scope[].sites: The sites that may run this version.
  scope[].after: How long these sites must wait, counted from the date of the version's Git commit. The first entry that matches a site counts.
  images[].name: An image of the bundle.
  images[].tag: >-
    Replaces the tag of this image in all objects. `skerry release` writes it where it cannot change the manifests, as in
    a chart.
  images[].semver: "`skerry release` takes the highest tag in this [range](../operate/deploy.md#follow-new-images)."
  images[].pattern: >-
    `skerry release` takes the highest tag that matches. If the pattern has a group in brackets, only this part is
    compared.
  cosign[].images: The images of this rule, without a tag; `*` matches any text. By default all images.
  cosign[].key: The file of a public key, in the folder of `bundle.yaml`.
  cosign[].identity: The signer in the certificate of a keyless signature.
  cosign[].identityPattern: A regular expression for the signer, in place of `identity`.
  cosign[].issuer: The OIDC issuer of the identity.
  cosign[].transparencyLog: With `false`, a signature need not be in the transparency log of Sigstore.
  imageMirror.platforms: >-
    The platforms of the sites. With this key, [the images travel with each version](../bundles/image-mirror.md).
  imageMirror.hub: With `false`, images go only to the folders of `--to`, and not to the hub's mirror.
  rollouts: >-
    The rollout files that `skerry release` changes. Needed only if several files name this bundle.
  overlays[].sites: The sites that get this patch, or these values.
  overlays[].patch: A file with strategic merge patches or JSON patches. Patches are applied in the order of the list.
  overlays[].values: >-
    One more [values file](../bundles/site-values.md#helm-values-for-groups-of-sites) of the chart for these sites. Only with
    `helm`.
  secretVariables: >-
    Names of [variables that only Secrets may use](../bundles/secrets.md). `skerry secret set` gives them their values.
  overlays[].releaseName: The chart that gets the `values`. Required if the bundle has several.
  secrets: The files that SOPS encrypted. `*` matches a part of a name.
  phases[].name: The name of the phase, unique in the file.
  phases[].objects: >-
    The objects of the phase. A phase starts when all objects of earlier phases are healthy. Objects of no phase come
    last. A phase without `objects` takes them, so that other phases can follow.
  phases[].noReturn: If `true`, a site that has completed this phase does not roll back automatically.
  requires[].bundle: Another bundle that a site must run before it starts this version.
  requires[].atLeast: The lowest version of that bundle.
  movesTo: "The bundle to which all objects [move](../operate/reorganize.md#rename-a-bundle). The build gives each object the annotation `skerry.dev/moves-to`, unless it has one."
  rerunOnSecretChange: "By the name of a Job: whether it [runs again](../bundles/phases.md#a-job-that-reads-a-password) when a secret variable that it reads gets a new value. Default: `true` for a hook of a chart, unless its phase has `noReturn`."
  restartOnChange: "If `true`, Pods [restart](../bundles/health.md#a-changed-configuration) when an update changes a ConfigMap or Secret that they read."
  recreate: Objects that a site may delete and create again if the API server refuses to change a field.
  prune.share: The largest share of the bundle's objects that one version may delete.
  prune.allow: Namespaces, volumes, volume claims and CRDs that may be deleted. All others of these kinds stay.
  hold.atMost: How long the people at a site may postpone this version. `"0"` forbids that.
  floor: "The lowest version that a site may roll back to: `previous`, `this`, a published version, or an age. `30d` is the newest version whose signed date is 30 days before this version's, but never less than the previous version's floor."
  from: The lowest version that a site may upgrade from. A site with a lower version gets there in steps. `any` says that a site may skip the migrations of all earlier versions.
  epoch: The epoch of the delegation in the root.
  remove: If `true`, sites delete the bundle. Such a version has no `content`.
  minAgent: The oldest agent that may run this version. The build raises it if the bundle needs a newer one.
  accept: The names of [harms](release-rules.md#refusals) for which `skerry` does not refuse a version. They are no part of a version, except for those that let it [replace values of sites](../sites/own-values.md#replace-the-values).
  plainSecrets: Secrets that may be in the bundle unencrypted, by name, or by namespace and name.
  clusterScoped: Custom kinds without namespaces whose CRDs are not in the bundle. The build leaves out the namespace of their objects, and `release --delegate` adds the kinds to the root.
  checks[].cel: A CEL expression that must be true for each object (`object`), in the build and at the site.
  checks[].message: The message if the expression is not true.
  content.manifests: A folder with YAML or JSON manifests.
  content.kustomize: A folder with a `kustomization.yaml`.
  content.helm: A folder with a Helm chart, or a [chart of a repository](../bundles/charts.md#a-chart-of-a-repository).
  content.helm.repository: The address of the repository.
  content.helm.name: The name of the chart in the repository.
  content.helm.version: Its version, or a range in which each release takes the highest version.
  content.charts[].helm: One of [several charts](../bundles/charts.md#charts-and-manifests), as `content.helm`.
  content.charts[].helm.repository: As `content.helm.repository`.
  content.charts[].helm.name: As `content.helm.name`.
  content.charts[].helm.version: As `content.helm.version`.
  content.charts[].releaseName: As `content.releaseName`, and unique in the bundle.
  content.charts[].namespace: The namespace that this chart is rendered for.
  content.charts[].values: As `content.values`.
  content.charts[].skipHooks: As `content.skipHooks`.
  content.releaseName: The name of the Helm release, which charts put into the names of objects. Only with `helm`.
  content.values: The values file of the chart, or a list in which a later file has priority. A file may be anywhere in the fleet repository. Only with `helm`.
  content.namespace: The namespace of objects that name none; patches and encrypted files must still name it. With `helm`, it is required, and applies only to the chart.
  content.apiVersions: APIs that the sites have in addition to the stable ones of Kubernetes. Only with charts.
  content.kubeVersion: The oldest Kubernetes version of the sites. Only with charts.
  content.skipHooks: Names of Helm hooks that the bundle does not need. `*` matches a part of a name. It applies to manifests too.
  variables.NAME.type: The type of the value.
  variables.NAME.default: The value for sites that have no other. Without it, such sites refuse the version.
  variables.NAME.enum: The accepted values.
  variables.NAME.label: The value is this label of the site record, or the default. Nothing else sets it.
  variables.NAME.max: The largest accepted number.
  variables.NAME.min: The smallest accepted number.
  variables.NAME.pattern: >-
    A regular expression that the whole text must match, from `^` to `$`, at most 200 characters.
  variables.NAME.settable: >-
    `hub`: rollouts may set the value. A text then needs `enum` or `pattern`.
  health.holdFor: How long all objects must stay healthy before the site commits to the version. The default is at most a third of `deadline`.
  health.hubCheck: "With `false`, the build adds no [`hub` check](../bundles/health.md#check-the-link-to-the-hub) to a version that can cut the link. Default: `true`."
  health.deadline: A site that is not healthy after this time rolls back.
  health.rules[].apiVersion: The API version of the kind that the rule is for.
  health.rules[].kind: The kind. At most one rule for a kind, and 64 rules.
  health.rules[].cel: A CEL expression on the live object (`object`). The object is healthy if it is true.
  health.checks[].name: >-
    The name of a [check of the application](../bundles/health.md#check-the-application). At most 16 checks.
  health.checks[].service: The Service that `http` or `prometheus` asks. With `http`, it must be part of the bundle.
  health.checks[].port: The number or name of a port of the Service.
  health.checks[].http.path: The check passes if a GET of this path answers with a status from 200 to 299.
  health.checks[].prometheus.query: A PromQL query that gives an instant vector or a scalar.
  health.checks[].prometheus.min: The check fails if a value is below this.
  health.checks[].prometheus.max: The check fails if a value is above this.
  health.checks[].prometheus.allowNoData: >-
    If the result is empty or NaN, `true` lets the check pass, and `false` lets the update fail at its deadline.
  health.checks[].hub: >-
    The site keeps an update only if it [still reaches the hub](../bundles/health.md#check-the-link-to-the-hub). Such a check
    has no other key than `name`.
  health.checks[].initialDelay: How long an update waits with the first run, after all objects are healthy.
  health.checks[].interval: The time between two runs.
  health.checks[].failureThreshold: >-
    An update fails after so many failed runs. A committed version is unhealthy after so many runs in a row that do not
    pass.
  logs.sites: >-
    The sites that may [send the logs](../operate/daily-work.md#what-does-the-application-say) of this version to the hub.
    Without `logs`, no site does.
  repair.sites: >-
    The sites that the hub may ask for [repairs](../operate/repair.md). Without `repair`, it may ask none.
  repair.restart: The hub may restart the Deployments, StatefulSets and DaemonSets of this version.
  repair.suspendAtMost: The total time within a day for which the hub may suspend this version.
  actions.NAME.description: What the action does, for the site's page and `skerry site show`.
  actions.NAME.job: >-
    The file with the Job of this [action](../operate/actions.md). It must be outside of `content`.
  actions.NAME.sites: The sites that may run the action, and send its output to the hub.
  actions.NAME.timeout: The site stops the action after this time.
  actions.NAME.minInterval: The least time between two starts at one site.
  actions.NAME.maxPerDay: How often one site starts the action within a day.
  actions.NAME.parameters.NAME.enum: The accepted values. A parameter needs `enum` or `pattern`.
  actions.NAME.parameters.NAME.pattern: An anchored regular expression, with the same rules as the pattern of a variable.
  actions.NAME.parameters.NAME.default: The value if the request has none. Without it, the parameter is required.
  drift.mode: >-
    `correct` undoes changes that others make to the objects, `report` only reports them, `ignore` does neither.
  drift.ignore[].apiVersion: Only objects of this API version.
  drift.ignore[].kind: Only objects of this kind.
  drift.ignore[].namespace: Only objects in this namespace.
  drift.ignore[].name: Only objects with this name.
  drift.ignore[].only: >-
    The paths name images, and only their digest is ignored. An image that has the same name and tag in the cluster
    stays without a digest, and any other image is replaced.
  drift.ignore[].paths: Fields that others may change, as JSON pointers into the rendered object.
  object selector.apiVersion: Only objects of this API version.
  object selector.kind: Only objects of this kind.
  object selector.namespace: Only objects in this namespace.
  object selector.name: Only objects with this name.
defaults:
  scope[].after: '`"0"`'
  phases[].objects: all that no other phase selects
  phases[].noReturn: "`false`"
  health.checks[].service: required without `hub`
  health.checks[].port: required without `hub`
  health.checks[].prometheus.allowNoData: the site keeps the version, and its wave [waits for data](health-rules.md#checks)
  health.checks[].initialDelay: "`0`; for a query its longest range, at least `1m`"
  health.checks[].interval: "`10s`"
  health.checks[].failureThreshold: "`3`"
  base: none
  from: any
  epoch: as in the root
  remove: "`false`"
  minAgent: what the build needs
  content.releaseName: the name of the bundle
  content.values: the chart's own
  content.kubeVersion: "`1.30`"
  variables.NAME.type: "`string`"
  variables.NAME.settable: site records only
sections:
  overlays: Patches and Helm values for some sites.
  images: Which tags of its images the bundle uses.
  cosign: Who must have [signed the images](../bundles/image-signatures.md). Each image gets the first rule that matches.
  content: >-
    Where the objects come from. `manifests` or `kustomize`, `helm` or `charts`, or one of each pair. Each folder can
    be in [another Git repository](../bundles/repositories.md).
  variables: >-
    Values that differ between sites. `${NAME}` in an object stands for the value of the variable `NAME`.
  actions: Jobs that [run when a person asks for them](../operate/actions.md), and not with an update.
  health: When a site accepts the version, and when it gives up.
  drift: What a site does if others change its objects.
  object selector: It selects all objects that match. A key that is left out matches everything.
signed:
  fleet: The fleet that the bundle was built for.
  seq: The number of the version in its epoch. Versions are ordered by epoch, then by this number.
  floor: The lowest version that a site may roll back to, as epoch and sequence number.
  from: The lowest version that a site may upgrade from, as epoch and sequence number.
  prev: The digest of the `bundle.json` of the version before; `null` for the first version.
  createdAt: The date of the Git commit that the version was built from. `scope[].after` counts from here.
  overlays[].patch: The file of one patch.
  overlays[].type: The kind of the patch.
  secrets: The files in the bundle that SOPS encrypted.
  images[].ref: An image of the bundle, without its digest.
  images[].digest: The digest that sites run.
  images[].size: The size of the image in bytes, if it is known.
  source.repo: The repository that the bundle was built from.
  source.commit: The commit that the bundle was built from.
  source.path: The folder of `bundle.yaml`.
  source.inputs: >-
    The tools that took part, such as `helm`, with their versions. `checked stops` names the [stopped
    versions](rollout-rules.md#stopped-changes) that the release was compared with.
  files[].path: A file of the bundle, with one object or one patch.
  files[].sha256: The SHA-256 digest of the file.
  files[].size: The size of the file in bytes.
