# These alerts fire only after a week. Evaluating all rules each minute of it would take long.
rule_files: [../../deploy/alerts.yaml]
evaluation_interval: 1h
tests:
  - name: an old backup, a certificate that ends
    interval: 1h
    input_series:
      - series: skerry_hub_last_success_timestamp_seconds{of="backup"}
        values: 0x200
      - series: skerry_hub_certificate_expiry_timestamp_seconds
        values: 1800000x200
    alert_rule_test:
      - { eval_time: 168h, alertname: SkerryBackupOld, exp_alerts: [] }
      - eval_time: 169h
        alertname: SkerryBackupOld
        exp_alerts:
          - exp_labels: { severity: warning, of: backup }
            exp_annotations: { summary: "The newest backup of the hub is 7d 1h 0m 0s old" }
      - { eval_time: 163h, alertname: SkerryCertificateEnds, exp_alerts: [] }
      - eval_time: 165h
        alertname: SkerryCertificateEnds
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "The hub's certificate ends in 13d 23h 0m 0s" }
