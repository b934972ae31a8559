package mq;

import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import kafka.server.*;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.scram.internals.*;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.server.authorizer.Authorizer;

/** The stand-ins for BrokerServer and ControllerServer: each starts and stops an mq process. */
public class Servers {
    private static final String KEPT = "config|sharedServer|time|bootstrapMetadata|socketServerFirstBoundPortFuture|kafkaYammerMetrics";
    /** What Kafka's formatter would have stored. It is applied when the first broker runs. */
    private static final Map<String, Short> levels = new HashMap<>();
    public static List<String> scramUsers = List.of();

    public static Object of(Object server) throws Exception {
        if (server instanceof SharedServer shared) return new Shared(new Launch(shared));
        if (server instanceof BrokerServer broker) return new Broker(nodeOf(broker.sharedServer()));
        var controller = (ControllerServer) server;
        for (String name : List.of("group.version", "transaction.version", "share.version", "streams.version")) levels.put(name, (short) 0);
        for (var record : controller.bootstrapMetadata().records())
            if (record.message() instanceof FeatureLevelRecord level) levels.replace(level.name(), level.featureLevel());
        levels.keySet().retainAll(org.apache.kafka.server.common.Feature.PRODUCTION_FEATURE_NAMES);
        return new Controller(nodeOf(controller.sharedServer()), controller.socketServerFirstBoundPortFuture());
    }

    private static Launch nodeOf(SharedServer shared) throws Exception {
        return ((Shared) SharedServer.class.getField("standIn").get(shared)).node();
    }

    public static boolean isCalledBy(String methods) {
        return StackWalker.getInstance().walk(frames -> frames.anyMatch(frame -> frame.getMethodName().matches(methods)));
    }

    private static synchronized void applyFormat(Node node) throws Exception {
        for (var feature : Parts.features(node)) {
            Short level = levels.remove(feature.name());
            if (level == null || level >= feature.maxVersionLevel()) continue;
            var request = new UpdateFeaturesRequestData();
            request.featureUpdates().add(new UpdateFeaturesRequestData.FeatureUpdateKey().setFeature(feature.name()).setMaxVersionLevel(level).setUpgradeType((byte) 2));
            UpdateFeaturesResponseData response = node.ask(request, 1);
            if (response.errorCode() != 0 || response.results().stream().anyMatch(result -> result.errorCode() != 0))
                throw new IllegalStateException("mq refuses " + feature.name() + "=" + level);
            Thread.sleep(200);
        }
        for (String argument : scramUsers) {
            var parts = Pattern.compile("(.*)=\\[name=(.*),password=(.*)]").matcher(argument);
            if (!parts.matches()) continue;
            var mechanism = ScramMechanism.forMechanismName(parts.group(1));
            byte[] salt = UUID.randomUUID().toString().getBytes();
            node.ask(new AlterUserScramCredentialsRequestData().setUpsertions(List.of(new AlterUserScramCredentialsRequestData.ScramCredentialUpsertion()
                .setName(parts.group(2)).setMechanism(mechanism.type()).setIterations(4096).setSalt(salt)
                .setSaltedPassword(new ScramFormatter(mechanism).saltedPassword(parts.group(3), salt, 4096)))), 0);
        }
        scramUsers = List.of();
    }

    public record Shared(Launch node) implements StandIn {
        public Object other(String method, Object[] arguments) throws Throwable {
            return method.matches("snapshotEmitter|controllerServerMetrics") ? StandIn.super.other(method, arguments) : REAL;
        }
        public Object raftManager() { return new Parts.Progress(); }
        public Object loader() { return new Parts.Progress(); }
        public void stopForBroker() { }
        public void stopForController() { }
    }

    public interface Server extends StandIn {
        Launch node();
        default Object other(String method, Object[] arguments) throws Throwable { return method.matches(KEPT) ? REAL : StandIn.super.other(method, arguments); }
        default void shutdown() throws Exception { node().shutdown(); }
        default void awaitShutdown() { }
        default String clusterId() { return node().shared.clusterId(); }
        default Object socketServer() { return this; }
        default Optional<Object> authorizer() throws Exception {
            return node().hasAuthorizer() ? Optional.of(new Parts.Acls(node()).as(Authorizer.class)) : Optional.empty();
        }
        default Optional<Object> authorizerPlugin() throws Exception {
            if (!node().hasAuthorizer()) return Optional.empty();
            return Optional.of(Class.forName("org.apache.kafka.common.internals.Plugin")
                .getMethod("wrapInstance", Object.class, org.apache.kafka.common.metrics.Metrics.class, String.class).invoke(null, authorizer().get(), null, ""));
        }
    }

    public record Controller(Launch node, CompletableFuture<Integer> port) implements Server {
        public void startup() throws Exception {
            if (node.hasRole("broker")) return;  // the broker's startup starts the process
            node.prepare();
            port.complete(node.peerPort);
            node.start();
        }
        /** mq's controllers do not speak Kafka's protocol, so a raw request for one goes to a broker. */
        public int boundPort() {
            if (isCalledBy("bootstrapControllers") || Node.brokers().isEmpty()) throw Runner.notApplicable("bootstrap.controllers");
            return ((Launch) Node.brokers().get(0)).ports.values().iterator().next();
        }
        public Object raftManager() { return new Parts.Progress(); }
        public Object controller() {
            if (isCalledBy("testControllerFailover")) throw Runner.notApplicable("internals: QuorumController");
            return new Parts.Quorum();
        }
    }

    public record Broker(Launch node) implements Server {
        public void startup() throws Exception {
            if (node.isAlive()) return;
            node.prepare();
            node.start();
            applyFormat(node);
        }
        public int brokerId() { return node.id; }
        public boolean isShutdown() { return !node.isAlive(); }
        public BrokerState brokerState() { return node.isAlive() ? BrokerState.RUNNING : node.port == 0 ? BrokerState.NOT_RUNNING : BrokerState.SHUTTING_DOWN; }
        public Object lifecycleManager() { return new Parts.Progress(); }
        public int boundPort(ListenerName name) { return node.ports.get(name.value().toUpperCase()); }
        public Object socketServer() { return new Parts.Sockets(this); }
        public Object dataPlaneRequestProcessor() { return this; }
        public boolean isConsumerGroupProtocolEnabled() throws Exception {
            var feature = Parts.features(node).find("group.version");
            return feature != null && feature.maxVersionLevel() > 0;
        }
        public Object metadataCache() throws Exception { return new Parts.Metadata(node).as(Parts.Metadata.TYPE); }
        public Object replicaManager() { return new Parts.Replicas(node); }
        public Object logManager() { return new Parts.Replicas(node); }
        public Object groupCoordinator() { return new Parts.Coordinator(node); }
        public Object transactionCoordinator() { return new Parts.Coordinator(node); }
    }
}
