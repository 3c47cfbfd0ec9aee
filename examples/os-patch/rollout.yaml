# Move this file to rollouts/os-patch.yaml.
kind: Rollout/v1
bundle: os-patch
version: 1.0.0
sites: {}
waves:
  - { name: canary, take: 2%, soak: 1d }
  - { name: early, upTo: 25%, soak: 1d }
  - { name: rest }
# Never revert: that would not remove the packages.
failure: { over: 1%, then: pause }
# The sites of a wave start in their window, so they do not need the bundle's health.deadline.
site: { deadline: 4h }
# Sites start between 1 and 3 at night, in their own time zone. The Plan reboots no node after 4.
windows: [{ cron: "0 1 * * *", for: 2h, zone: site }]
