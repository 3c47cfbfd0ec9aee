# Nothing to bring in: these manifests are all of it. Put your application in place of `notes`.
kind: BundleSource/v1
name: restic-backup
version: 1.0.0
content: { manifests: manifests }
scope: [{ sites: {} }]
variables:
  # Each site has its own repository, which its site record names. The default reaches nothing.
  REPOSITORY: { default: "rest:https://backup.invalid/", pattern: "^[a-z0-9]{1,10}:[!-~]{1,300}$" }
secretVariables: [RESTIC_PASSWORD]
rerunOnSecretChange: { restore: false, snapshot: false }
# Each phase starts only when the one before it has succeeded.
phases:
  - { name: restore }
  - { name: snapshot, objects: { kind: Job, name: snapshot } }
  - { name: migrate, objects: { kind: Job, name: migrate }, noReturn: true }
  - { name: application, objects: { kind: Deployment } }
# A restore must fit into this time.
health: { deadline: 2h }
