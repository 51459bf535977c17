# For `promtool test rules`. Each case lists all alerts that fire at one time.
rule_files: [../../packaging/varve-alerts.yml]
tests:
  - name: a pair loses one machine in minute 10, and has it back in minute 20
    interval: 1m
    input_series:
      - series: varve_journal_one_copy{instance="a",journal="rm"}
        values: 0x9 1x9 0x9
      - series: varve_journal_voters{instance="a",journal="rm"}
        values: 2x9 1x9 2x9
      - series: varve_journal_survives_failure{instance="a",journal="rm"}
        values: 1x9 0x9 1x9
      - series: varve_journal_replica_fit{instance="a",journal="rm",replica="rm1"}
        values: 1x29
      - series: varve_journal_replica_fit{instance="a",journal="rm",replica="rm2"}
        values: 1x9 stale _x9 1x9
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m}
      - expr: *firing
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="VarveOneCopy"}', value: 1}
          - {labels: '{alertname="VarveNoStandby"}', value: 1}
      - {expr: *firing, eval_time: 25m}

  - name: the arbiter is away, and a journal of one node is no news
    interval: 1m
    input_series:
      - {series: 'varve_journal_one_copy{journal="rm"}', values: 0x10}
      - {series: 'varve_journal_voters{journal="rm"}', values: 2x10}
      - {series: 'varve_journal_survives_failure{journal="rm"}', values: 0x10}
      - {series: 'varve_journal_voters{journal="single"}', values: 1x10}
      - {series: 'varve_journal_survives_failure{journal="single"}', values: 0x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: [{labels: '{alertname="VarveNoFailureSurvived"}', value: 1}]

  - name: of two busy standbys one stands still
    interval: 1m
    input_series:
      - {series: 'varve_journal_committed_txid{journal="rm"}', values: 1000+1000x10}
      - {series: 'varve_journal_end_txid{journal="rm"}', values: 1010+1000x10}
      - {series: 'varve_journal_replica_applied_txid{journal="rm",replica="rm2"}', values: 900+1000x10}
      - {series: 'varve_journal_replica_applied_txid{journal="rm",replica="rm3"}', values: 900x10}
    promql_expr_test:
      - expr: count by (alertname, replica) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="VarveStandbyBehind",replica="rm3"}', value: 1}]

  - name: everything else is wrong at once
    interval: 1m
    input_series:
      - {series: 'varve_journal_writer_connected{journal="rm"}', values: 0x30}
      - {series: 'varve_journal_committed_txid{journal="rm"}', values: 5x30}
      - {series: 'varve_journal_end_txid{journal="rm"}', values: 7x30}
      - {series: 'varve_journal_last_writer_epoch{journal="rm"}', values: 1+300x30}
      - {series: 'varve_journal_damage{journal="rm"}', values: 1x30}
      - {series: varve_journal_node_ready, values: 0x30}
      - {series: varve_journal_node_silent_members, values: 1x30}
      - {series: varve_journal_node_disk_free_bytes, values: 9000-100x30}
      - {series: varve_journal_node_disk_reserve_bytes, values: 100x30}
      - {series: 'varve_journal_node_certificate_end_timestamp_seconds{instance="a"}', values: 86400x30}
      - {series: 'varve_journal_node_certificate_end_timestamp_seconds{instance="plain"}', values: 0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="VarveNoWriter"}', value: 1}
          - {labels: '{alertname="VarveCommitsStandStill"}', value: 1}
          - {labels: '{alertname="VarveLeaderChangesOften"}', value: 1}
          - {labels: '{alertname="VarveCopyDamaged"}', value: 1}
          - {labels: '{alertname="VarveNodeNotReady"}', value: 1}
          - {labels: '{alertname="VarveMemberSilent"}', value: 1}
          - {labels: '{alertname="VarveDiskNearlyFull"}', value: 1}
          - {labels: '{alertname="VarveCertificateEnds"}', value: 1}
