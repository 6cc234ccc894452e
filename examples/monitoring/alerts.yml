# Prometheus alert rules for one cluster. `cargo xtask monitoring` tests them.
groups:
  - name: kafka
    rules:
      - alert: KafkaNodeDown
        expr: kafka_lab_node_up == 0 or up{job="kafka-lab"} == 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "A node is down or paused, or cannot be scraped." }
      - alert: KafkaNoActiveController
        expr: (sum(kafka_controller_kafkacontroller_activecontrollercount) or vector(0)) == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "There is no active controller, so no leader can be elected." }
      - alert: KafkaOfflinePartitions
        expr: kafka_controller_kafkacontroller_offlinepartitionscount > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "{{ $value }} partitions have no leader." }
      - alert: KafkaUnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "Broker {{ $labels.node }} rejects acks=all writes to {{ $value }} partitions." }
      - alert: KafkaUnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Broker {{ $labels.node }} leads {{ $value }} partitions with a replica outside the ISR." }
      # The lag is computed here, so that the rule also works when each node is a target of its own. A burst does not
      # fire it, because the committed offset keeps advancing. The groups in which `resend` records its runs have no
      # consumer, so they are left out.
      - alert: KafkaConsumerNotProgressing
        expr: >-
          max by (topic, partition) (kafka_topic_partition_current_offset)
          > on (topic, partition) group_right ()
          max by (consumergroup, topic, partition) (kafka_consumergroup_current_offset{consumergroup!~"kafka-lab-resend:.*"})
          and max by (consumergroup, topic, partition) (changes(kafka_consumergroup_current_offset[5m])) == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Group {{ $labels.consumergroup }} is not reading {{ $labels.topic }}-{{ $labels.partition }}." }
      # Leave out topics that delay or disable their copies, because they have a backlog on purpose.
      - alert: KafkaRemoteCopyBehind
        expr: >-
          kafka_server_brokertopicmetrics_remotecopylagsegments > 0
          and changes(kafka_server_brokertopicmetrics_remotecopybytes_total[5m]) == 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "Broker {{ $labels.node }} does not copy {{ $labels.topic }} to remote storage, so its disk fills." }
