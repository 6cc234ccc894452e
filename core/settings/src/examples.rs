//! Lists the accepted configuration formats, and examples for a learner who has no service.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Example {
    pub title: &'static str,
    pub text: &'static str,
}

pub const EXAMPLES: &[Example] = &[
    Example {
        title: "Spring Boot with acks=1",
        text: "\
spring:
  kafka:
    bootstrap-servers: localhost:9092
    producer:
      acks: 1  # wait only for the leader
    consumer:
      group-id: shipping
      auto-offset-reset: earliest
",
    },
    Example {
        title: "Python with librdkafka's defaults",
        text: "\
producer = Producer({
    'bootstrap.servers': 'localhost:9092',
})

consumer = Consumer({
    'bootstrap.servers': 'localhost:9092',
    'group.id': 'shipping',
})
",
    },
    Example {
        title: "A topic with two replicas",
        text: "\
Topic: parcels  PartitionCount: 1  ReplicationFactor: 2  Configs: min.insync.replicas=2
  Topic: parcels  Partition: 0  Leader: 1  Replicas: 1,2  Isr: 1,2
",
    },
    Example {
        title: "The recommended settings",
        text: "\
# Producer
acks=all
enable.idempotence=true

# Consumer
enable.auto.commit=false
auto.offset.reset=earliest
isolation.level=read_committed

# Topic
replication.factor=3
min.insync.replicas=2
",
    },
];

/// Each accepted form, with a description of one line.
pub const FORMS: &[(&str, &str)] = &[
    ("Properties", "The settings of a producer, a consumer or a topic, such as acks=all. Choose the client's library."),
    ("Broker properties", "A broker's server.properties. Add a file for each broker to count brokers and racks."),
    ("Spring Boot", "application.yml, application.properties or SPRING_KAFKA_ variables. Each profile is checked."),
    ("librdkafka", "The dictionary of confluent-kafka for Python or Go, or of node-rdkafka, or its properties."),
    ("Docker Compose", "A file whose brokers use the images of Apache, Confluent or Bitnami."),
    ("Strimzi", "A KafkaTopic, or a Kafka resource with its node pools."),
    (
        "Topic description",
        "The output of kafka-topics --describe or kafka-configs --describe, or a kafka-topics --create command.",
    ),
    ("Client log", "The ProducerConfig values: or ConsumerConfig values: block that a Java client logs at its start."),
];
