# Alert rules for Prometheus. Name this file under rule_files, and scrape /metrics of every journal
# node and of every service. docs/reference/metrics.md explains the metrics. Journals of one name on
# different clusters need different values of the label job.
groups:
  - name: varve-journals
    rules:
      - alert: VarveOneCopy
        expr: max by (job, journal) (varve_journal_one_copy) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "ONE COPY: a node of journal {{ $labels.journal }} continues alone"
          description: >-
            The loss of its disk loses what only it has. Start the other node, or repair the
            network.
      - alert: VarveNoFailureSurvived
        # A journal that is meant to have one node is left out, and so is one with ONE COPY.
        expr: >-
          min by (job, journal) (varve_journal_survives_failure == 0 and varve_journal_voters > 1)
          unless max by (job, journal) (varve_journal_one_copy) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Journal {{ $labels.journal }} would stop at the next failure of a node"
          description: A voter or the arbiter is unreachable. `varve journal status` says which one.
      - alert: VarveNoWriter
        expr: max by (job, journal) (varve_journal_writer_connected) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Nobody writes to journal {{ $labels.journal }}"
          description: "`varve ha status` says why nobody leads."
      - alert: VarveCommitsStandStill
        expr: >-
          max by (job, journal) (varve_journal_end_txid)
          > max by (job, journal) (varve_journal_committed_txid)
          and max by (job, journal) (changes(varve_journal_committed_txid[1m])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Journal {{ $labels.journal }} commits nothing, and transactions wait"
          description: Too few voters store them. `varve journal status` says which ones do not.
      - alert: VarveNoStandby
        expr: >-
          count by (job, journal) (max by (job, journal, replica) (varve_journal_replica_fit) == 1)
          < 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No replica of journal {{ $labels.journal }} can take over"
          description: "`varve ha status` shows the replicas that are unreachable or ineligible."
      - alert: VarveStandbyBehind
        # It has not applied what was committed a minute ago, whatever the rate is.
        expr: >-
          max by (job, journal, replica) (varve_journal_replica_applied_txid)
          < on (job, journal) group_left ()
          max by (job, journal) (varve_journal_committed_txid offset 1m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.replica }} is more than a minute behind in {{ $labels.journal }}"
          description: A failover would first have to apply all of that.
      - alert: VarveTransactionSkipped
        expr: increase(varve_replica_skipped_transactions_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "apply() has thrown at {{ $labels.replica }}, which has refused the transaction"
          description: The program has a bug. The log of that replica has the exception.
      - alert: VarveKeyTableFills
        expr: varve_replica_key_table_ratio >= 0.75 and on (job, instance) varve_replica_active == 1
        labels: {severity: warning}
        annotations:
          summary: "The table of idempotency keys at {{ $labels.instance }} is nearly full"
          description: A full table refuses each new key. Let the busiest HTTP clients number their writes.
      - alert: VarveLeaderChangesOften
        expr: max by (job, journal) (changes(varve_journal_last_writer_epoch[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The writer of journal {{ $labels.journal }} changes again and again"
          description: The status page of a node has the last failovers, with their reasons.

  # For a journal without nodes, `varve ha status --metrics` prints these metrics.
  - name: varve-background
    rules:
      - alert: VarveBackgroundWorkFails
        # The backup fails also when a purge has waited five minutes for it. The purge gives up
        # after six hours, so this alert fires long before the backup gets a gap.
        # A leading service tells the same, also when nobody scrapes its journal.
        expr: >-
          max by (job, journal, work) (varve_journal_background{state="failing"})
          or on (journal, work) max by (job, journal, work) (
            varve_replica_background{state="failing"} * on (job, instance) group_left (journal)
            group by (job, instance, journal) (varve_replica_problem)
            and on (job, instance) varve_replica_active == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.work }} of journal {{ $labels.journal }} fails"
          description: "`varve ha status` says why."
      - alert: VarveBackgroundWorkUnattended
        expr: max by (job, journal, work) (varve_journal_background{state="unattended"})
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "Nobody makes the {{ $labels.work }} of journal {{ $labels.journal }}"
          description: The active replica lacks an option that another replica has.
      - alert: VarveBackgroundWorkAtRisk
        expr: max by (job, journal, work) (varve_journal_background{state="at_risk"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A failover would end the {{ $labels.work }} of journal {{ $labels.journal }}"
          description: A standby lacks the option, or fails. `varve ha status` names it.
      # These two read the file of `varve backup --follow --metrics`.
      - alert: VarveBackupOld
        expr: time() - varve_backup_complete_timestamp_seconds > 600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The backup on {{ $labels.instance }} is more than ten minutes old"
          description: "`varve backup --follow` fails or has died. Its standard error says why."
      - alert: VarveBackupRoundsFail
        expr: increase(varve_backup_failures_total[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Rounds of the backup on {{ $labels.instance }} fail again and again"
          description: The standard error of `varve backup --follow` says why.

  - name: varve-nodes
    rules:
      - alert: VarveNodeNotReady
        expr: varve_journal_node_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The journal node {{ $labels.instance }} takes no appends, or has not caught up"
          description: Its page /readyz says why.
      - alert: VarveReplicaNotReady
        expr: >-
          varve_replica_ready == 0
          unless on (job, instance) varve_replica_problem{problem=~"writes_refused|not_reached"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The replica on {{ $labels.instance }} serves no client"
          description: Its page /readyz says why.
      # It looks back, because a restart would hide a hang that returns.
      - alert: VarveReplicaHangs
        expr: max_over_time(varve_replica_hangs[1h]) == 1
        labels: {severity: warning}
        annotations:
          summary: "The service on {{ $labels.instance }} has hung within the last hour"
          description: Its log names what has hung.
      - alert: VarveMemberSilent
        expr: varve_journal_node_silent_members > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Another member does not answer the journal node {{ $labels.instance }}"
          description: Its status page names that member.
      - alert: VarveCopyDamaged
        expr: varve_journal_damage > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The copy of {{ $labels.journal }} on {{ $labels.instance }} stays corrupt"
          description: >-
            The node could not repair it from other members. See docs/operating/failures.md.
      - alert: VarveImageNotFetched
        expr: varve_journal_image_fetch_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch the newest image of {{ $labels.journal }}"
          description: It keeps its log meanwhile. Its status page says why.
      - alert: VarveDiskNearlyFull
        expr: >-
          varve_journal_node_disk_free_bytes < 2 * varve_journal_node_disk_reserve_bytes
          or predict_linear(varve_journal_node_disk_free_bytes[1h], 4 * 3600)
          < varve_journal_node_disk_reserve_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of the journal node {{ $labels.instance }} will be full soon"
          description: A checkpoint lets the node purge its log.
      - alert: VarveCertificateEnds
        expr: >-
          (varve_journal_node_certificate_end_timestamp_seconds > 0) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of the journal node {{ $labels.instance }} ends within 14 days"
          description: See docs/operating/tls.md.

  # A service tells of itself. The nodes and `varve ha status --metrics` pass the same facts on,
  # under other names. Each rule fires once for a journal, whoever tells.
  - name: varve-replicas
    rules:
      - alert: VarveWritesRefused
        expr: >-
          (max by (job, journal) (varve_replica_problem{problem="writes_refused"}) == 1
           or on (journal)
           max by (job, journal) (varve_journal_replica_problem{problem="writes_refused"}) == 1)
          unless on (job, journal) ALERTS{alertname="VarveNoWriter"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Journal {{ $labels.journal }} takes no write"
          description: "`varve ha status` says why. Usually a disk or the store is full."
      - alert: VarveReplicaNotReached
        expr: >-
          max by (job, journal, replica) (varve_replica_problem{problem="not_reached"}) == 1
          or on (journal, replica)
          max by (job, journal, replica) (varve_journal_replica_problem{problem="not_reached"}) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Clients are not served at {{ $labels.replica }} of journal {{ $labels.journal }}"
          description: Its port is closed, or it cannot forward. `varve ha status` says which.
      # A service that has a node shares the disk with it, and the node has its own alerts.
      - alert: VarveReplicaDiskFull
        expr: >-
          max by (job, journal) (
            varve_replica_problem{problem="disk_full"} == 1
            unless on (job, instance) ALERTS{alertname="VarveNodeNotReady"})
          or on (journal) max by (job, journal) (
            varve_journal_replica_problem{problem="disk_full"} == 1
            unless on (job, journal, replica) varve_replica_problem)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A replica of journal {{ $labels.journal }} has a full disk"
          description: "`varve ha status` names the replica and the directory."
      - alert: VarveReplicaDiskNearlyFull
        expr: >-
          (max by (job, journal) (
             (varve_replica_problem{problem="disk_nearly_full"} == 1
              or predict_linear(varve_replica_disk_free_bytes[1h], 4 * 3600)
                 < varve_replica_disk_needed_bytes
                 and varve_replica_disk_free_bytes < varve_replica_disk_total_bytes / 4)
             unless on (job, instance) ALERTS{alertname=~"VarveDiskNearlyFull|VarveNodeNotReady"})
           or on (journal) max by (job, journal) (
             varve_journal_replica_problem{problem="disk_nearly_full"} == 1
             unless on (job, journal, replica) varve_replica_problem))
          unless on (job, journal) ALERTS{alertname="VarveReplicaDiskFull"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A disk of a replica of journal {{ $labels.journal }} will be full soon"
          description: "`varve doctor` shows the free space of each replica."
      - alert: VarveMemoryNearlyFull
        expr: >-
          max by (job, journal) (varve_replica_problem{problem="memory_nearly_full"}) == 1
          or on (journal)
          max by (job, journal) (varve_journal_replica_problem{problem="memory_nearly_full"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A replica of journal {{ $labels.journal }} nears its limit of memory"
          description: All replicas hold the same state. Raise the limit on each host.
