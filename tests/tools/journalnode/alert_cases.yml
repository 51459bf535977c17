# For `promtool test rules`. Each case lists all alerts that fire at one time.
rule_files: [../../../packaging/varve-alerts.yml]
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

  - name: work in the background fails, is left undone, or is not told
    interval: 1m
    input_series:
      - {series: 'varve_journal_background{journal="a",work="backup",state="failing"}', values: 1x40}
      - {series: 'varve_journal_background{journal="a",work="checkpoint",state="at_risk"}', values: 1x40}
      - {series: 'varve_journal_background{journal="b",work="backup",state="unattended"}', values: 1x40}
      - {series: 'varve_journal_background{journal="b",work="archive",state="failing"}', values: _x31 1x2 stale}
      - {series: 'varve_journal_background{journal="c",work="backup",state="unknown"}', values: 1x40}
      - {series: 'varve_journal_background{journal="c",work="checkpoint",state="ready"}', values: 1x40}
      - {series: 'varve_journal_background{journal="d",work="backup",state="off"}', values: 1x40}
      - {series: 'varve_journal_background{journal="d",work="checkpoint",state="ok"}', values: 1x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: count by (alertname, journal, work) (ALERTS{alertstate="firing"})
        eval_time: 38m
        exp_samples:
          - {labels: '{alertname="VarveBackgroundWorkFails",journal="a",work="backup"}', value: 1}
          - {labels: '{alertname="VarveBackgroundWorkAtRisk",journal="a",work="checkpoint"}', value: 1}
          - {labels: '{alertname="VarveBackgroundWorkUnattended",journal="b",work="backup"}', value: 1}

  - name: of three commands that back up, one has died and one fails at an image
    interval: 1m
    input_series:
      - {series: 'varve_backup_complete_timestamp_seconds{instance="dead"}', values: 60x30}
      - {series: 'varve_backup_complete_timestamp_seconds{instance="image"}', values: 0+60x30}
      - {series: 'varve_backup_failures_total{instance="image"}', values: 0+1x30}
      - {series: 'varve_backup_complete_timestamp_seconds{instance="once"}', values: 0+60x30}
      - {series: 'varve_backup_failures_total{instance="once"}', values: 0x17 1x12}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="VarveBackupOld",instance="dead"}', value: 1}
          - {labels: '{alertname="VarveBackupRoundsFail",instance="image"}', value: 1}

  - name: everything else is wrong at once
    interval: 1m
    input_series:
      - {series: 'varve_journal_writer_connected{journal="rm"}', values: 0x30}
      - {series: 'varve_journal_committed_txid{journal="rm"}', values: 5x30}
      - {series: 'varve_journal_end_txid{journal="rm"}', values: 7x30}
      - {series: 'varve_journal_last_writer_epoch{journal="rm"}', values: 1+300x30}
      - {series: 'varve_journal_damage{journal="rm"}', values: 1x30}
      - {series: 'varve_journal_image_fetch_failing{journal="rm"}', values: 1x30}
      - {series: varve_journal_node_ready, values: 0x30}
      - {series: varve_journal_node_silent_members, values: 1x30}
      - {series: varve_replica_skipped_transactions_total, values: 0x9 1x20}
      - {series: 'varve_replica_key_table_ratio{instance="keys"}', values: 0.8x30}
      - {series: 'varve_replica_active{instance="keys"}', values: 1x30}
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
          - {labels: '{alertname="VarveTransactionSkipped"}', value: 1}
          - {labels: '{alertname="VarveKeyTableFills"}', value: 1}
          - {labels: '{alertname="VarveCopyDamaged"}', value: 1}
          - {labels: '{alertname="VarveImageNotFetched"}', value: 1}
          - {labels: '{alertname="VarveNodeNotReady"}', value: 1}
          - {labels: '{alertname="VarveMemberSilent"}', value: 1}
          - {labels: '{alertname="VarveDiskNearlyFull"}', value: 1}
          - {labels: '{alertname="VarveCertificateEnds"}', value: 1}

  - name: the disk of a service on a directory fills, refuses writes in minute 30, and gets room in minute 60
    interval: 1m
    input_series:
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="disk_nearly_full"}
        values: 0x4 1x24 0x40
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="disk_full"}
        values: 0x29 1x29 0x10
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="writes_refused"}
        values: 0x29 1x29 0x10
      - {series: 'varve_replica_ready{job="s",instance="a"}', values: 1x29 0x29 1x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="VarveReplicaDiskNearlyFull"}', value: 1}
      - expr: *firing
        eval_time: 55m
        exp_samples:
          - {labels: '{alertname="VarveReplicaDiskFull"}', value: 1}
          - {labels: '{alertname="VarveWritesRefused"}', value: 1}
      - {expr: *firing, eval_time: 62m}

  - name: two services and the command tell of the same shared directory
    interval: 1m
    input_series:
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="disk_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="file:///j",replica="a",problem="disk_full"}
        values: 1x20
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="memory_nearly_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="file:///j",replica="a",problem="memory_nearly_full"}
        values: 1x20
      - series: varve_replica_problem{job="s",instance="b",journal="file:///j",replica="b",problem="disk_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="file:///j",replica="b",problem="disk_full"}
        values: 1x20
      - series: varve_replica_problem{job="s",instance="b",journal="file:///j",replica="b",problem="memory_nearly_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="file:///j",replica="b",problem="memory_nearly_full"}
        values: 1x20
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="writes_refused"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="file:///j",replica="a",problem="writes_refused"}
        values: 1x20
      - {series: 'varve_replica_active{job="s",instance="a"}', values: 1x20}
      - {series: 'varve_replica_background{job="s",instance="a",work="checkpoint",state="failing"}', values: 1x20}
      - {series: 'varve_journal_background{job="cron",journal="file:///j",work="checkpoint",state="failing"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="VarveReplicaDiskFull"}', value: 1}
          - {labels: '{alertname="VarveWritesRefused"}', value: 1}
          - {labels: '{alertname="VarveMemoryNearlyFull"}', value: 1}
          - {labels: '{alertname="VarveBackgroundWorkFails"}', value: 1}

  - name: only nodes or the command tell of the replicas
    interval: 1m
    input_series:
      - series: varve_journal_replica_problem{job="n",instance="x",journal="rm",replica="a",problem="disk_nearly_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="n",instance="y",journal="rm",replica="a",problem="disk_nearly_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="zk://z/rm",replica="a",problem="disk_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="zk://z/rm",replica="a",problem="writes_refused"}
        values: 1x20
      - series: varve_journal_replica_problem{job="cron",instance="c",journal="zk://z/rm",replica="a",problem="memory_nearly_full"}
        values: 1x20
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="VarveReplicaDiskNearlyFull"}', value: 1}
          - {labels: '{alertname="VarveReplicaDiskFull"}', value: 1}
          - {labels: '{alertname="VarveWritesRefused"}', value: 1}
          - {labels: '{alertname="VarveMemoryNearlyFull"}', value: 1}

  - name: a service and a node tell of one closed port
    interval: 1m
    input_series:
      - series: varve_replica_problem{job="s",instance="a",journal="rm",replica="a",problem="not_reached"}
        values: 1x20
      - series: varve_journal_replica_problem{job="s",instance="b",journal="rm",replica="a",problem="not_reached"}
        values: 1x20
      - {series: 'varve_replica_ready{job="s",instance="a"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
        exp_samples: [{labels: '{alertname="VarveReplicaNotReached"}', value: 1}]

  - name: a service hangs in minute 10, and a restart ends that
    interval: 1m
    input_series:
      - {series: 'varve_replica_hangs{job="s",instance="a"}', values: 0x9 1 0x70}
    promql_expr_test:
      - expr: *firing
        eval_time: 30m
        exp_samples: [{labels: '{alertname="VarveReplicaHangs"}', value: 1}]
      - {expr: *firing, eval_time: 75m}

  - name: a service shares a full disk with its node
    interval: 1m
    input_series:
      - series: varve_replica_problem{job="s",instance="a",journal="rm",replica="a",problem="disk_full"}
        values: 1x20
      - series: varve_journal_replica_problem{job="s",instance="b",journal="rm",replica="a",problem="disk_full"}
        values: 1x20
      - {series: 'varve_journal_node_ready{job="s",instance="a"}', values: 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="VarveNodeNotReady"}', value: 1}

  - name: checkpoints fail at a leading service, and a backup fails at a standby
    interval: 1m
    input_series:
      - series: varve_replica_problem{job="s",instance="a",journal="file:///j",replica="a",problem="disk_full"}
        values: 0x20
      - series: varve_replica_problem{job="s",instance="b",journal="file:///j",replica="b",problem="disk_full"}
        values: 0x20
      - {series: 'varve_replica_active{job="s",instance="a"}', values: 1x20}
      - {series: 'varve_replica_active{job="s",instance="b"}', values: 0x20}
      - {series: 'varve_replica_background{job="s",instance="a",work="checkpoint",state="failing"}', values: 1x20}
      - {series: 'varve_replica_background{job="s",instance="b",work="backup",state="failing"}', values: 1x20}
    promql_expr_test:
      - expr: count by (alertname, journal, work) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="VarveBackgroundWorkFails",journal="file:///j",work="checkpoint"}'
            value: 1

  - name: one disk will soon be full, and the log of a new journal grows on an empty one
    interval: 1m
    input_series:
      - {series: 'varve_replica_disk_free_bytes{job="s",instance="old",journal="old",disk="journal"}', values: 9000-100x30}
      - {series: 'varve_replica_disk_total_bytes{job="s",instance="old",journal="old",disk="journal"}', values: 90000x30}
      - {series: 'varve_replica_disk_needed_bytes{job="s",instance="old",journal="old",disk="journal"}', values: 10x30}
      - {series: 'varve_replica_disk_free_bytes{job="s",instance="new",journal="new",disk="journal"}', values: 9000-100x30}
      - {series: 'varve_replica_disk_total_bytes{job="s",instance="new",journal="new",disk="journal"}', values: 9000x30}
      - {series: 'varve_replica_disk_needed_bytes{job="s",instance="new",journal="new",disk="journal"}', values: 10x30}
    promql_expr_test:
      - expr: count by (alertname, journal) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{alertname="VarveReplicaDiskNearlyFull",journal="old"}', value: 1}]
