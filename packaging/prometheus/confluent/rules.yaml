# Series of confluentinc/jmx-monitoring-stacks that Prometheus computes from Headwater's. They need the relabelling of prometheus.yaml.
groups:
  - name: headwater-as-confluent
    rules:
      # Despite their names, these are counters. They are copied and not renamed, so that Headwater's dashboard keeps its series.
      - record: kafka_controller_controllerstats_uncleanleaderelectionspersec
        expr: kafka_controller_controllerstats_uncleanleaderelections_total
      - record: kafka_network_requestmetrics_requestspersec
        expr: kafka_network_requestmetrics_requests_total
      - record: kafka_network_requestmetrics_errorspersec
        expr: kafka_network_requestmetrics_errors_total
      - record: kafka_server_brokertopicmetrics_messagesinpersec
        expr: kafka_server_brokertopicmetrics_messagesin_total
      - record: kafka_server_brokertopicmetrics_bytesinpersec
        expr: kafka_server_brokertopicmetrics_bytesin_total
      - record: kafka_server_brokertopicmetrics_bytesoutpersec
        expr: kafka_server_brokertopicmetrics_bytesout_total
      - record: kafka_server_brokertopicmetrics_bytesrejectedpersec
        expr: kafka_server_brokertopicmetrics_bytesrejected_total
      - record: kafka_server_brokertopicmetrics_totalproducerequestspersec
        expr: kafka_server_brokertopicmetrics_totalproducerequests_total
      - record: kafka_server_brokertopicmetrics_failedproducerequestspersec
        expr: kafka_server_brokertopicmetrics_failedproducerequests_total
      - record: kafka_server_brokertopicmetrics_totalfetchrequestspersec
        expr: kafka_server_brokertopicmetrics_totalfetchrequests_total
      - record: kafka_server_brokertopicmetrics_failedfetchrequestspersec
        expr: kafka_server_brokertopicmetrics_failedfetchrequests_total
      - record: kafka_server_replicamanager_isrshrinkspersec
        expr: kafka_server_replicamanager_isrshrinks_total
      - record: kafka_server_replicamanager_isrexpandspersec
        expr: kafka_server_replicamanager_isrexpands_total
      - record: kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec
        expr: kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total

      # Kafka computes these rates itself. The last condition leaves out Java brokers, which have the series already.
      - record: kafka_server_socketservermetrics_connection_creation_rate
        expr: rate(kafka_server_socketservermetrics_connection_creation_total[5m]) and on (instance) headwater_info
      - record: kafka_server_socketservermetrics_connection_close_rate
        expr: rate(kafka_server_socketservermetrics_connection_close_total[5m]) and on (instance) headwater_info
      - record: kafka_server_replicafetchermanager_minfetchrate
        expr: min without (clientid) (rate(kafka_server_fetcherstats_requests_total[5m]))
        labels: {clientid: Replica}

      # The same threads handle the requests of clients and of other nodes.
      # The alert "Broker IO Activity < 0.4" compares the second series with 1, so it fires on every working broker. Correct it to 0.4.
      - record: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent and on (instance) headwater_info
      - record: kafka_server_kafkarequesthandlerpool_controlplanerequesthandleravgidlepercent
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent and on (instance) headwater_info

      # Confluent Server has other names for tiered storage than Apache Kafka.
      - record: kafka_log_log_tiersize
        expr: kafka_server_brokertopicmetrics_remotelogsizebytes{topic=""}
      - record: kafka_tier_tasks_archive_tierarchiver_bytespersec
        expr: rate(kafka_server_brokertopicmetrics_remotecopybytes_total[5m])
      - record: kafka_tier_tasks_archive_tierarchiver_retriespersec
        expr: kafka_server_brokertopicmetrics_remotecopyerrors_total
      - record: kafka_tier_tasks_archive_tierarchiver_totallag
        expr: kafka_server_brokertopicmetrics_remotecopylagbytes{topic=""}
      - record: kafka_tier_tasks_tiertasks_numpartitionsinerror
        expr: sum without (kind) (headwater_tiered_problems)
