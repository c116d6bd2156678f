# Alert rules for Prometheus. cell-telemetry(8) describes the metrics.
groups:
  - name: cell
    rules:
      - alert: CellNodeDown
        expr: up{job="cell"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} serves no metrics. Look with: cell topology"
      - alert: CellNodeUnreachable
        expr: min by (peer) (cell_peer_up) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Other nodes do not reach {{ $labels.peer }}. Look with: cell topology"
      - alert: CellCrashLoop
        expr: >-
          sum by (node, cell) (increase(cell_restarts_total[5m])) >= 3
          or sum by (node, cell) (cell_instances{state="failed"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cell }} crashes on {{ $labels.node }}. Look with: cell logs {{ $labels.cell }}"
      - alert: CellMajorityLost
        expr: cell_consensus_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} knows no leader of consensus. Look with: cell consensus"
      - alert: CellDiskFull
        expr: cell_node_disk_free_bytes / cell_node_disk_bytes < 0.05
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The state folder of {{ $labels.node }} has less than 5 % free."
      - alert: CellDatabaseFull
        expr: cell_db_used_bytes / cell_db_max_bytes > 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "celldb on {{ $labels.node }} uses over 90 % of its limit. See cell-celldb(8)."
      - alert: CellReplicaDown
        expr: min by (database, peer) (cell_db_replica_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The copy of {{ $labels.database }} on {{ $labels.peer }} does not serve."
      - alert: CellHangs
        expr: cell_instances_silent > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cell }} on {{ $labels.node }} does not answer. Look with: cell health"
      - alert: CellFails
        expr: >-
          sum by (node, cell) (rate(cell_calls_total{status=~"UNKNOWN|DEADLINE_EXCEEDED|INTERNAL|UNAVAILABLE|DATA_LOSS"}[5m]))
          / sum by (node, cell) (rate(cell_calls_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 5 % of the calls to {{ $labels.cell }} on {{ $labels.node }} fail."
      - alert: CellUnhealthy
        expr: >-
          max by (node, cell) (
            cell_instances_unhealthy > 0
            or label_replace(max by (peer, cell) (cell_health_faults), "node", "$1", "peer", "(.*)"))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cell }} is unhealthy{{ with $labels.node }} on {{ . }}{{ end }}. Look with: cell health --mesh"
      - alert: CellCheckFails
        expr: max by (check) (cell_health_check{result="failed"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} fails. Look with: cell health --mesh --redundancy"
      - alert: CellCheckUnknown
        expr: min by (check) (cell_health_check{result="unknown"}) == 1
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} has no result. Look with: cell health --mesh --redundancy"
      - alert: CellChecksStale
        expr: cell_health_age_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} does not check the mesh. Look there with: cell logs backup"
