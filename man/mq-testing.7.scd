mq-testing(7)

# NAME

mq-testing - use mq as the Kafka of tests, Compose files and CI

# AROUND A COMMAND

*mq serve --dev -- COMMAND...* starts a temporary node on a free port, runs the command, and exits with its code. The command, such as *pytest* or *mvn test*, finds the address in KAFKA\_BOOTSTRAP\_SERVERS and MQ\_BROKERS.

```
$ mq serve --dev -- sh -c 'echo hello | mq produce orders --create; mq consume orders -e' 2>/dev/null
hello
$ mq serve --dev -- printenv KAFKA_BOOTSTRAP_SERVERS
127.0.0.1:...
$ mq serve --dev -- sh -c 'exit 3' || echo $?
3
```

The node logs only warnings, errors and audit lines, to stderr. It passes SIGINT, SIGTERM and SIGHUP on to the command and to every process that it has started, and serves until they have ended. What the command leaves behind gets SIGTERM, and SIGKILL after 5 seconds. If the node fails, mq stops the command and exits with 1.

With *--dev*, topics are created on first use, groups start without delay, records do not expire, a nearly full disk takes writes, and the data is deleted on exit, also after SIGKILL. These are defaults, which *mq serve --dev --print-config* lists. A file, a variable or a flag overrides them. Only a flag, such as *--data-dir* or *--set log.dirs*, chooses a directory, and then all of the node's data is kept. *--set apply.topics=orders:3:1* creates topics before the node is ready, each with one replica.

# FIXTURES

These fixtures need only mq on the PATH. *--print-address* prints one line when the node is ready, and *--exit-with-parent* stops the node even if the tests crash.

## pytest

	```
	import subprocess
	import pytest

	@pytest.fixture
	def kafka():
	    command = "mq serve --dev --listen 127.0.0.1:0 --print-address --exit-with-parent"
	    with subprocess.Popen(command.split(), stdout=subprocess.PIPE, text=True) as node:
	        yield node.stdout.readline().strip() or pytest.fail("mq did not start")
	        node.terminate()
	```

## JUnit

	```
	import org.junit.jupiter.api.*;

	abstract class WithKafka {
	    Process node;
	    String kafka;

	    @BeforeEach void start() throws Exception {
	        var command = "mq serve --dev --listen 127.0.0.1:0 --print-address --exit-with-parent";
	        node = new ProcessBuilder(command.split(" "))
	            .redirectError(ProcessBuilder.Redirect.INHERIT).start();
	        kafka = new java.util.Scanner(node.getInputStream()).nextLine();
	    }

	    @AfterEach void stop() { node.destroy(); }
	}
	```

## Go

	```
	func startKafka(t *testing.T) (address string) {
	    node := exec.Command("mq", "serve", "--dev", "--listen", "127.0.0.1:0",
	        "--print-address", "--exit-with-parent")
	    node.Stderr = os.Stderr
	    out, _ := node.StdoutPipe()
	    if err := node.Start(); err != nil {
	        t.Fatal(err)
	    }
	    t.Cleanup(func() { node.Process.Kill(); node.Wait() })
	    if _, err := fmt.Fscanln(out, &address); err != nil {
	        t.Fatal("mq did not start: ", err)
	    }
	    return address
	}
	```

## Node

	```
	import { spawn } from "node:child_process";
	import { createInterface } from "node:readline";

	export async function startKafka(t) {
	  const words = "serve --dev --listen 127.0.0.1:0 --print-address --exit-with-parent";
	  const node = spawn("mq", words.split(" "), { stdio: ["ignore", "pipe", "inherit"] });
	  t.after(() => node.kill());
	  for await (const address of createInterface({ input: node.stdout })) return address;
	  throw new Error("mq did not start");
	}
	```

# IN PLACE OF KAFKA'S IMAGE

Build the image _mq_ as _etc/Containerfile_ describes.

## Compose

Replace *image: apache/kafka* with *image: mq*, and start with empty volumes. If the service has none of the variables listed below, add *KAFKA\_NODE\_ID: 1*. A new file needs only this:

	```
	services:
	  kafka:
	    image: mq
	    ports: ["127.0.0.1:9092:9092"]
	    environment:
	      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:19092,OUTSIDE://localhost:9092
	      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
	      KAFKA_CREATE_TOPICS: orders:3:1,prices:1:1:compact
	```

The image acts as Kafka's if it has no arguments, and finds one of the volumes or files below, or one of these variables with the prefix KAFKA\_ or KAFKA\_CFG\_: LISTENERS, ADVERTISED\_LISTENERS, PROCESS\_ROLES, NODE\_ID, BROKER\_ID, LOG\_DIRS, CREATE\_TOPICS, AUTO\_CREATE\_TOPICS\_ENABLE, AUTHORIZER\_CLASS\_NAME, LISTENER\_SECURITY\_PROTOCOL\_MAP or SASL\_ENABLED\_MECHANISMS. Then:

- The KAFKA\_NAME variables and CLUSTER\_ID are settings; see *mq.toml*(5). They override a server.properties in /mnt/shared/config or another directory of Kafka's images, which is read unless /etc/mq/mq.toml exists.
- Topics are created on first use. KAFKA\_CREATE\_TOPICS creates them at the start, as NAME:PARTITIONS:REPLICAS with an optional cleanup policy.
- The data is in KAFKA\_LOG\_DIRS, or else in /var/lib/kafka/data, /tmp/kafka-logs, /tmp/kraft-combined-logs or /bitnami/kafka/data, if that is on a volume other than a tmpfs. A volume for all of /tmp counts only with KAFKA\_LOG\_DIRS. Otherwise the data is in /var/lib/mq, where existing data also stays. User 9092 must be able to write there.

The first lines of the log name each variable, file and mount for Kafka that has no effect. Data that began without Kafka's variables or file goes on without them, unless they ask for security, which stops the start. To apply them, give the container the command */etc/kafka/docker/run*, with *--config FILE* for the file.

The image's health check passes once the node is ready, and fails if one of its event loops hangs. It does not check the rest of the cluster. Your own health checks and setup containers can run any program of the image, such as *nc* or *sleep*. These scripts are on the PATH and in /opt/kafka/bin, with and without .sh. They print mq's output, and the first three wait up to a minute for the broker.

- *kafka-topics* with *--list*, *--describe*, *--create*, *--alter* or *--delete*
- *kafka-configs* with *--describe* or *--alter* for topics and brokers, and to set a SCRAM password
- *kafka-acls* with *--list*, *--add* or *--remove --force*
- *kafka-console-producer* and *kafka-console-consumer*, for the values of one topic
- *kafka-broker-api-versions*, *kafka-cluster cluster-id*, *kafka-consumer-groups --list* and *kafka-metadata-quorum describe --status*

## Compose with logins

	```
	services:
	  kafka:
	    image: mq
	    ports: ["127.0.0.1:9092:9092"]
	    environment:
	      KAFKA_NODE_ID: 1
	      KAFKA_PROCESS_ROLES: broker,controller
	      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
	      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
	      KAFKA_LISTENERS: SASL_PLAINTEXT://:9092,CONTROLLER://:9093
	      KAFKA_ADVERTISED_LISTENERS: SASL_PLAINTEXT://localhost:9092
	      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
	      KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG: >
	        org.apache.kafka.common.security.plain.PlainLoginModule required
	        user_shop="shop-secret";
	```

The PLAIN users may also be in a JAAS file that KAFKA\_OPTS names, or in KAFKA\_CLIENT\_USERS and KAFKA\_CLIENT\_PASSWORDS. Each start sets their passwords. They are ordinary users, who can log in at every SASL listener until *mq user delete* removes them. Several nodes with a secure listener also need certificates for each other; see *mq-security*(7).

## Testcontainers

For Java, use org.testcontainers.kafka.KafkaContainer:

	```
	var image = DockerImageName.parse("mq").asCompatibleSubstituteFor("apache/kafka");
	var kafka = new KafkaContainer(image);
	```

It waits for a line in the log, so leave logging.level at info.

## A service in CI

Push the image to your registry, and name it in the job. GitHub Actions waits for its health check, and the steps connect to localhost:9092.

	```
	services:
	  kafka:
	    image: registry.example.org/mq
	    ports: ["9092:9092"]
	    env:
	      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
	      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
	```

If the job itself runs in a container, advertise and use kafka:9092.

# LIMITS

The image has no Java and no other tools of Kafka. It reads no JKS keystores, and has no Kerberos. Testcontainers' modules for Confluent's images, which Go, Node and Python use, do not start it.

The containers on this page are tested with podman. Docker, GitHub's runners and Testcontainers' cleanup container (Ryuk) are untested.

# SEE ALSO

*mq-serve*(1), *mq-apply*(1), *mq-kafka*(7), *mq-kubernetes*(7)
