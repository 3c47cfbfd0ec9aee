# Move this file to rollouts/k3s-upgrade.yaml.
kind: Rollout/v1
bundle: k3s-upgrade
version: 1.0.0
sites: {}
waves:
  - { name: canary, take: 2%, soak: 1d }
  - { name: early, upTo: 25%, soak: 1d }
  - { name: rest }
# Never revert, because k3s cannot be downgraded.
failure: { over: 1%, then: pause }
# Longer than health.deadline of the bundle.
site: { deadline: 3h }
# Sites start between 1 and 4 at night, in their own time zone.
windows: [{ cron: "0 1 * * *", for: 3h, zone: site }]
