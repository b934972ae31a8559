package mq;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Supplier;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.image.*;
import org.apache.kafka.server.authorizer.*;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.storage.internals.log.*;

/** Stand-ins for the parts of a broker that tests look at. Each answer comes from that mq broker's responses or files. */
public class Parts {
    static ApiVersionsResponseData.FinalizedFeatureKeyCollection features(Node node) throws IOException {
        return node.<ApiVersionsResponseData>ask(new ApiVersionsRequestData().setClientSoftwareName("a").setClientSoftwareVersion("1"), 3).finalizedFeatures();
    }

    static Map<String, String> settings(Node node, Type type, String name, boolean onlyOwn) throws IOException {
        var resource = new DescribeConfigsRequestData.DescribeConfigsResource().setResourceType(type.id()).setResourceName(name).setConfigurationKeys(null);
        Map<String, String> found = new HashMap<>();
        for (var entry : node.<DescribeConfigsResponseData>ask(new DescribeConfigsRequestData().setResources(List.of(resource)), 4).results().get(0).configs())
            if (entry.value() != null && (!onlyOwn || entry.configSource() == (type == Type.GROUP ? 8 : 1))) found.put(entry.name(), entry.value());
        return found;
    }

    /** A null value deletes the setting. */
    static void alter(Node node, Type type, String name, String key, String value) throws IOException {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource().setResourceType(type.id()).setResourceName(name);
        resource.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig().setName(key).setValue(value).setConfigOperation((byte) (value == null ? 1 : 0)));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        Errors.forCode(node.<IncrementalAlterConfigsResponseData>ask(request, 1).responses().get(0).errorCode()).maybeThrow();
    }

    public record Sockets(Servers.Broker broker) implements StandIn {
        public int boundPort(ListenerName name) { return broker.boundPort(name); }
        public Object config() { return broker.node().shared.brokerConfig(); }
    }

    public record Coordinator(Node node) implements StandIn {
        public Optional<GroupConfig> groupConfig(String group) throws IOException {
            return Optional.of(settings(node, Type.GROUP, group, true)).filter(own -> !own.isEmpty()).map(GroupConfig::new);
        }
        public Map<String, String> groupMetadataTopicConfigs() { return Map.of("cleanup.policy", "compact", "compression.type", "producer"); }
        public Map<String, String> transactionStateTopicConfigs() { return Map.of("cleanup.policy", "compact"); }
        public Map<String, String> transactionTopicConfigs() { return transactionStateTopicConfigs(); }
    }

    /** What tests call to wait for metadata and for an active controller. */
    public record Progress() implements StandIn {
        public Object client() { return this; }
        public Object leaderAndEpoch() throws IOException {
            if (Node.brokers().isEmpty()) throw Runner.notApplicable("bootstrap.controllers");
            var request = DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0));
            var quorum = Node.brokers().get(0).<DescribeQuorumResponseData>ask(request, 1).topics().get(0).partitions().get(0);
            var leader = quorum.leaderId() < 0 ? OptionalInt.empty() : OptionalInt.of(quorum.leaderId());
            return new org.apache.kafka.raft.LeaderAndEpoch(leader, quorum.leaderEpoch());
        }
        public Object replicatedLog() { return this; }
        public Object endOffset() throws Exception {
            Node.settle();
            return new org.apache.kafka.raft.LogOffsetMetadata(0);
        }
        public long lastAppliedOffset() { return 0; }
        public Object initialUnfenceFuture() { return CompletableFuture.completedFuture(null); }
    }

    public record Quorum() implements StandIn {
        public boolean isActive() { return true; }
        public Object waitForReadyBrokers(int count) throws Exception {
            while (Node.brokers().get(0).metadata().brokers().size() < count) Thread.sleep(50);
            return CompletableFuture.completedFuture(null);
        }
        public CompletableFuture<Map<String, Uuid>> findAllTopicIds() throws IOException {
            Map<String, Uuid> ids = new HashMap<>();
            Node.brokers().get(0).metadata().topics().forEach(topic -> ids.put(topic.name(), topic.topicId()));
            return CompletableFuture.completedFuture(ids);
        }
        public Object findTopicIds(Object context, Collection<String> names) throws IOException {
            Map<String, Object> found = new HashMap<>();
            findAllTopicIds().join().forEach((name, id) -> found.put(name, org.apache.kafka.controller.ResultOrError.of(id)));
            found.keySet().retainAll(names);
            return CompletableFuture.completedFuture(found);
        }
    }

    /** Kafka's own cache, filled from a Metadata response for each call. */
    public record Metadata(Launch node) implements StandIn {
        static final Class<?> TYPE = StandIn.firstClass("org.apache.kafka.metadata.KRaftMetadataCache", "kafka.server.metadata.KRaftMetadataCache");

        public Object topicConfig(String topic) throws IOException { return settings(node, Type.TOPIC, topic, true); }
        public Object config(org.apache.kafka.common.config.ConfigResource resource) throws IOException { return topicConfig(resource.name()); }

        public Object other(String method, Object[] arguments) throws Throwable {
            if (method.matches(".*Image|features|metadataVersion|describe.*|.*Epoch")) return StandIn.super.other(method, arguments);
            Class<?> builder = StandIn.firstClass("org.apache.kafka.image.MetadataDelta$Builder");
            var delta = (MetadataDelta) StandIn.send(StandIn.send(builder.getConstructor().newInstance(), "setImage", MetadataImage.EMPTY), "build");
            // A stopped broker of Kafka keeps its last image.
            MetadataResponseData now = (node.isAlive() ? node : Node.brokers().get(0)).metadata();
            for (Node each : Node.ALL) {
                if (each.port == 0) continue;
                var record = new RegisterBrokerRecord().setBrokerId(each.id).setFenced(now.brokers().find(each.id) == null).setRack(((Launch) each).settings.get("broker.rack"));
                ((Launch) each).ports.forEach((name, port) -> record.endPoints().add(new RegisterBrokerRecord.BrokerEndpoint().setName(name).setHost("localhost").setPort(port)));
                delta.replay(record);
            }
            for (var topic : now.topics()) {
                delta.replay(new TopicRecord().setName(topic.name()).setTopicId(topic.topicId()));
                for (var p : topic.partitions())
                    delta.replay(new PartitionRecord().setTopicId(topic.topicId()).setPartitionId(p.partitionIndex()).setLeader(p.leaderId())
                        .setLeaderEpoch(p.leaderEpoch()).setReplicas(p.replicaNodes()).setIsr(p.isrNodes()));
            }
            Object cache = TYPE.getConstructor(int.class, Supplier.class).newInstance(node.id, (Supplier<Object>) () -> KRaftVersion.KRAFT_VERSION_0);
            StandIn.send(cache, "setImage", delta.apply(MetadataProvenance.EMPTY));
            return StandIn.send(cache, method, arguments);
        }
    }

    /** ReplicaManager, LogManager and LogCleaner. */
    public record Replicas(Launch node) implements StandIn {
        public Object logManager() { return this; }
        public Object cleaner() { return this; }
        public boolean awaitCleaned(TopicPartition partition, long offset, long waitMs) throws Exception {
            return new Replica(node, partition, false).awaitCleaned(offset, waitMs);
        }
        public Object metadataCache() throws Exception { return new Metadata(node).as(Metadata.TYPE); }
        public LogConfig initialDefaultConfig() throws IOException {
            Map<String, String> broker = settings(node, Type.BROKER, "" + node.id, false), defaults = new HashMap<>();
            org.apache.kafka.server.config.ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.forEach((name, synonym) -> defaults.put(name, broker.get(synonym)));
            defaults.values().removeIf(Objects::isNull);
            return new LogConfig(defaults);
        }
        public List<File> liveLogDirs() { return List.of(); }  // tests would write Kafka's checkpoint files there
        public Optional<Object> getLog(TopicPartition partition, boolean isFuture) throws Exception { return new Replica(node, partition, isFuture).ifPresent(Replica.LOG); }
        public Optional<Object> getLog(TopicPartition partition) throws Exception { return getLog(partition, false); }
        public Optional<Object> localLog(TopicPartition partition) throws Exception { return getLog(partition); }
        public Object localLogOrException(TopicPartition partition) throws Exception { return getLog(partition).orElseThrow(); }
        public Optional<Object> onlinePartition(TopicPartition partition) throws Exception { return new Replica(node, partition, false).ifPresent(kafka.cluster.Partition.class); }
    }

    /** Partition and UnifiedLog. */
    public record Replica(Launch node, TopicPartition topicPartition, boolean isFuture) implements StandIn {
        static final Class<?> LOG = StandIn.firstClass("kafka.log.UnifiedLog", "org.apache.kafka.storage.internals.log.UnifiedLog");

        private Map.Entry<String, Long> stored() throws IOException {
            for (var directory : node.<DescribeLogDirsResponseData>ask(new DescribeLogDirsRequestData().setTopics(null), 2).results())
                for (var topic : directory.topics())
                    for (var p : topic.partitions())
                        if (topicPartition.equals(new TopicPartition(topic.name(), p.partitionIndex())) && p.isFutureKey() == isFuture)
                            return Map.entry(directory.logDir(), p.partitionSize());
            return null;
        }
        private MetadataResponseData.MetadataResponsePartition state() throws IOException {
            return node.metadata().topics().find(topicPartition.topic()).partitions().stream().filter(p -> p.partitionIndex() == topicPartition.partition()).findAny().get();
        }
        private long offset(int replica, long time) throws IOException {
            var wanted = new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(topicPartition.partition()).setTimestamp(time);
            return node.<ListOffsetsResponseData>ask(new ListOffsetsRequestData().setReplicaId(replica).setTopics(List.of(
                new ListOffsetsRequestData.ListOffsetsTopic().setName(topicPartition.topic()).setPartitions(List.of(wanted)))), 7).topics().get(0).partitions().get(0).offset();
        }
        Optional<Object> ifPresent(Class<?> type) throws Exception { return node.isAlive() && stored() != null ? Optional.of(as(type)) : Optional.empty(); }

        public Optional<Object> leaderLogIfLocal() throws Exception { return state().leaderId() == node.id ? ifPresent(LOG) : Optional.empty(); }
        public Optional<Integer> leaderReplicaIdOpt() throws IOException { return Optional.of(state().leaderId()).filter(id -> id >= 0); }
        public Optional<Integer> leaderIdIfLocal() throws IOException { return leaderReplicaIdOpt().filter(id -> id == node.id); }
        public Set<Integer> inSyncReplicaIds() throws IOException { return Set.copyOf(state().isrNodes()); }
        public int getLeaderEpoch() throws IOException { return state().leaderEpoch(); }
        public String parentDir() throws IOException { return stored().getKey(); }
        public File dir() throws IOException { return new File(parentDir(), topicPartition.toString()); }
        public long size() throws IOException { return stored().getValue(); }
        public long logStartOffset() throws IOException { return offset(-2, -2); }
        public long logEndOffset() throws IOException { return offset(-2, -1); }
        public long highWatermark() throws Throwable { return leaderIdIfLocal().isPresent() ? offset(-1, -1) : (long) other("highWatermark", null); }
        /** No request rolls a segment, but a compacted log rolls when its compaction is overdue. */
        public Object roll() throws Throwable {
            if (!config().compact) return other("roll", null);
            alter(node, Type.BROKER, "", "log.cleaner.backoff.ms", "100");
            alter(node, Type.TOPIC, topicPartition.topic(), "max.compaction.lag.ms", "1");
            if (!awaitCleaned(logEndOffset(), 60_000)) throw new AssertionError(topicPartition + " is not compacted");
            alter(node, Type.TOPIC, topicPartition.topic(), "max.compaction.lag.ms", null);
            return null;
        }
        boolean awaitCleaned(long offset, long waitMs) throws Exception {
            Path checkpoint = Path.of(parentDir(), "cleaner-offset-checkpoint");
            String key = topicPartition.topic() + " " + topicPartition.partition() + " ";
            for (long end = System.currentTimeMillis() + waitMs; System.currentTimeMillis() < end; Thread.sleep(100))
                for (String line : Files.exists(checkpoint) ? Files.readAllLines(checkpoint) : List.<String>of())
                    if (line.startsWith(key) && Long.parseLong(line.substring(key.length())) >= offset) return true;
            return false;
        }
        public Object producerStateManager() { return this; }
        public Map<Long, ProducerStateEntry> activeProducers() throws Throwable {
            var topic = new DescribeProducersRequestData.TopicRequest().setName(topicPartition.topic()).setPartitionIndexes(List.of(topicPartition.partition()));
            Map<Long, ProducerStateEntry> found = new HashMap<>();
            var request = new DescribeProducersRequestData();
            request.topics().add(topic);
            var answer = node.<DescribeProducersResponseData>ask(request, 0).topics().get(0).partitions().get(0);
            Errors.forCode(answer.errorCode()).maybeThrow();
            for (var p : answer.activeProducers()) {
                Object entry = StandIn.invoke(null, ProducerStateEntry.class.getDeclaredMethod("empty", long.class), p.producerId());
                StandIn.send(entry, "maybeUpdateProducerEpoch", (short) p.producerEpoch());
                found.put(p.producerId(), (ProducerStateEntry) entry);
            }
            return found;
        }
        public LogConfig config() throws IOException { return new LogConfig(settings(node, Type.TOPIC, topicPartition.topic(), false)); }
    }

    public record Acls(Launch owner) implements StandIn {
        private Node node() { return owner.port != 0 && owner.isAlive() ? owner : Node.brokers().get(0); }
        public Object acls(AclBindingFilter filter) throws IOException {
            return DescribeAclsResponse.aclBindings(node().<DescribeAclsResponseData>ask(new DescribeAclsRequest.Builder(filter).build((short) 3).data(), 3).resources());
        }
        public Object createAcls(Object context, List<AclBinding> acls) throws IOException {
            CreateAclsResponseData response = node().ask(new CreateAclsRequestData().setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList()), 3);
            return response.results().stream().map(r -> CompletableFuture.completedFuture(
                r.errorCode() == 0 ? AclCreateResult.SUCCESS : new AclCreateResult(Errors.forCode(r.errorCode()).exception(r.errorMessage())))).toList();
        }
        public Object deleteAcls(Object context, List<AclBindingFilter> filters) throws IOException {
            DeleteAclsResponseData response = node().ask(new DeleteAclsRequestData().setFilters(filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList()), 3);
            return response.filterResults().stream().map(r -> CompletableFuture.completedFuture(r.errorCode() != 0
                ? new AclDeleteResult(Errors.forCode(r.errorCode()).exception(r.errorMessage()))
                : new AclDeleteResult(r.matchingAcls().stream().map(acl -> new AclDeleteResult.AclBindingDeleteResult(DeleteAclsResponse.aclBinding(acl))).toList()))).toList();
        }
    }
}
