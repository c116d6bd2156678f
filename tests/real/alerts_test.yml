# For `promtool test rules`. Each fault lasts from minute 10 to 99, and gives one alert.
rule_files: [../../cells/telemetry/share/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="cell", instance="a:9464"}', values: 1x9 0x89 1x20}
    alert_rule_test:
      - {alertname: CellNodeDown, eval_time: 9m}
      - alertname: CellNodeDown
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", job: "cell", instance: "a:9464"}
            exp_annotations: {summary: "a:9464 serves no metrics. Look with: cell topology"}
      - {alertname: CellNodeDown, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_peer_up{node="a", peer="c"}', values: 1x9 0x89 1x20}
      - {series: 'cell_peer_up{node="b", peer="c"}', values: 1x9 0x89 1x20}
    alert_rule_test:
      - {alertname: CellNodeUnreachable, eval_time: 9m}
      - alertname: CellNodeUnreachable
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", peer: "c"}
            exp_annotations: {summary: "Other nodes do not reach c. Look with: cell topology"}
      - {alertname: CellNodeUnreachable, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_restarts_total{node="a", cell="front"}', values: 0x9 1+1x89 90x20}
    alert_rule_test:
      - {alertname: CellCrashLoop, eval_time: 9m}
      - alertname: CellCrashLoop
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", node: "a", cell: "front"}
            exp_annotations: {summary: "front crashes on a. Look with: cell logs front"}
      - {alertname: CellCrashLoop, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_consensus_has_leader{node="a"}', values: 1x9 0x89 1x20}
    alert_rule_test:
      - {alertname: CellMajorityLost, eval_time: 9m}
      - alertname: CellMajorityLost
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", node: "a"}
            exp_annotations: {summary: "a knows no leader of consensus. Look with: cell consensus"}
      - {alertname: CellMajorityLost, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_node_disk_free_bytes{node="a"}', values: 6x9 4x89 6x20}
      - {series: 'cell_node_disk_bytes{node="a"}', values: 100x120}
    alert_rule_test:
      - {alertname: CellDiskFull, eval_time: 9m}
      - alertname: CellDiskFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", node: "a"}
            exp_annotations: {summary: "The state folder of a has less than 5 % free."}
      - {alertname: CellDiskFull, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_db_used_bytes{node="a"}', values: 89x9 91x89 89x20}
      - {series: 'cell_db_max_bytes{node="a"}', values: 100x120}
    alert_rule_test:
      - {alertname: CellDatabaseFull, eval_time: 9m}
      - alertname: CellDatabaseFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", node: "a"}
            exp_annotations: {summary: "celldb on a uses over 90 % of its limit. See cell-celldb(8)."}
      - {alertname: CellDatabaseFull, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_db_replica_up{node="a", database="shop", peer="b"}', values: 1x9 0x89 1x20}
    alert_rule_test:
      - {alertname: CellReplicaDown, eval_time: 9m}
      - alertname: CellReplicaDown
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", database: "shop", peer: "b"}
            exp_annotations: {summary: "The copy of shop on b does not serve."}
      - {alertname: CellReplicaDown, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_instances_silent{node="a", cell="front"}', values: 0x9 1x89 0x20}
    alert_rule_test:
      - {alertname: CellHangs, eval_time: 9m}
      - alertname: CellHangs
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", node: "a", cell: "front"}
            exp_annotations: {summary: "front on a does not answer. Look with: cell health"}
      - {alertname: CellHangs, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_calls_total{node="a", cell="front", status="INTERNAL"}', values: 0x9 10+10x89 900x20}
      - {series: 'cell_calls_total{node="a", cell="front", status="OK"}', values: 0+100x120}
    alert_rule_test:
      - {alertname: CellFails, eval_time: 9m}
      - alertname: CellFails
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", node: "a", cell: "front"}
            exp_annotations: {summary: "Over 5 % of the calls to front on a fail."}
      - {alertname: CellFails, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_instances_unhealthy{node="a", cell="backup"}', values: 0x9 1x89 0x20}
      - {series: 'cell_health_faults{node="a", peer="a", cell="backup"}', values: _x10 1x89 stale}
      - {series: 'cell_health_faults{node="b", peer="a", cell="backup"}', values: _x10 1x89 stale}
      - {series: 'cell_instances_unhealthy{node="b", cell="front"}', values: 0x77 1x3 0x40}
    alert_rule_test:
      - {alertname: CellUnhealthy, eval_time: 9m}
      - alertname: CellUnhealthy
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", node: "a", cell: "backup"}
            exp_annotations: {summary: "backup is unhealthy on a. Look with: cell health --mesh"}
      - {alertname: CellUnhealthy, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_health_faults{node="a", cell="front"}', values: _x10 1x89 stale}
      - {series: 'cell_health_faults{node="b", cell="front"}', values: _x10 1x89 stale}
    alert_rule_test:
      - {alertname: CellUnhealthy, eval_time: 9m}
      - alertname: CellUnhealthy
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "critical", cell: "front"}
            exp_annotations: {summary: "front is unhealthy. Look with: cell health --mesh"}
      - {alertname: CellUnhealthy, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_health_check{node="a", check="backup", result="failed"}', values: 0x9 1x89 0x20}
      - {series: 'cell_health_check{node="b", check="backup", result="failed"}', values: 0x9 1x89 0x20}
      - {series: 'cell_health_check{node="a", check="disks", result="passing"}', values: 1x120}
    alert_rule_test:
      - {alertname: CellCheckFails, eval_time: 9m}
      - alertname: CellCheckFails
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", check: "backup"}
            exp_annotations: {summary: "The check backup fails. Look with: cell health --mesh --redundancy"}
      - {alertname: CellCheckFails, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_health_check{node="a", check="links", result="unknown"}', values: 0x9 1x89 0x20}
    alert_rule_test:
      - {alertname: CellCheckUnknown, eval_time: 9m}
      - alertname: CellCheckUnknown
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", check: "links"}
            exp_annotations: {summary: "The check links has no result. Look with: cell health --mesh --redundancy"}
      - {alertname: CellCheckUnknown, eval_time: 115m}
  - interval: 1m
    input_series:
      - {series: 'cell_health_age_seconds{node="a"}', values: 30x9 700x89 30x20}
    alert_rule_test:
      - {alertname: CellChecksStale, eval_time: 9m}
      - alertname: CellChecksStale
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: "warning", node: "a"}
            exp_annotations: {summary: "a does not check the mesh. Look there with: cell logs backup"}
      - {alertname: CellChecksStale, eval_time: 115m}
