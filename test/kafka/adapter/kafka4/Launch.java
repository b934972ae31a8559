package mq;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.security.KeyStore;
import java.util.*;
import java.util.stream.Collectors;
import javax.security.auth.login.Configuration;
import kafka.server.*;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.Utils;

/** An mq node with the settings that a test has given to one of Kafka's servers. */
class Launch extends Node {
    private static final String JAVA_PLUGINS = ".*(policy.class.name|callback.class|callback.handler.class|login.class|manager.class.name|plugin.class"
        + "|metrics?.reporters|config.providers)";
    private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
    private static final String BUILDER = "principal.builder.class";
    final SharedServer shared;
    final Map<String, Integer> ports = new LinkedHashMap<>();
    final Map<String, String> settings = new TreeMap<>();
    private final Map<String, String> protocols = new TreeMap<>();
    private final List<ServerSocket> relays = new ArrayList<>();
    int peerPort;

    Launch(SharedServer shared) {
        super(shared.nodeId());
        this.shared = shared;
    }

    boolean hasRole(String role) { return shared.brokerConfig().originals().get("process.roles").toString().contains(role); }
    boolean hasAuthorizer() { return settings.containsKey("authorizer.class.name"); }
    private List<String> list(String key) { return Arrays.stream(settings.getOrDefault(key, "").split("\\s*,\\s*")).filter(s -> !s.isEmpty()).toList(); }

    private static String text(Object value) {
        if (value instanceof Collection<?> items) return items.stream().map(Launch::text).collect(Collectors.joining(","));
        return value instanceof Password p ? p.value() : value instanceof Class<?> c ? c.getName() : Objects.toString(value, "");
    }

    void prepare() throws Exception {
        settings.clear();
        shared.brokerConfig().originals().forEach((key, value) -> settings.put(key, text(value)));
        settings.values().removeIf(String::isEmpty);
        // This pair of plugins allows everything.
        if (settings.values().removeIf(value -> value.endsWith("AlterCredentialsTest$TestPrincipalBuilderReturningAuthorized"))) settings.remove("authorizer.class.name");
        settings.forEach((key, value) -> {
            if (key.matches(JAVA_PLUGINS) || key.equals("authorizer.class.name") && !value.endsWith(".StandardAuthorizer")
                || key.endsWith(".assignors") && value.matches(".*(Custom|Test|RackAware).*"))
                throw Runner.notApplicable("Java plugin: " + key);
        });
        if (!settings.containsKey("controller.quorum.voters")) throw Runner.notApplicable("a dynamic KRaft quorum");
        settings.put("cluster.id", shared.clusterId());
        settings.keySet().removeIf(key -> key.matches("delegation.token.*|security.inter.broker.protocol|listener.name.controller.*"));
        if (hasAuthorizer()) settings.merge("super.users", "User:adapter", (a, b) -> a + ";" + b);
        for (String key : List.of("log.dir", "log.dirs", "metadata.log.dir"))
            for (String directory : list(key))
                for (String name : List.of("meta.properties", "bootstrap.checkpoint", "__cluster_metadata-0", "cleaner-offset-checkpoint"))
                    Utils.delete(new File(directory, name));
        if (!hasRole("broker")) settings.putIfAbsent("log.dirs", settings.get("metadata.log.dir"));
        prepareListeners();
        prepareSecurity();
    }

    private void prepareListeners() throws Exception {
        if (Runner.current.matches(".*(LowerCaseListeners|AdvertisedPortZero).*")) throw Runner.notApplicable("the adapter rewrites the listeners");
        Map<String, String> given = new HashMap<>();
        for (String item : list("listener.security.protocol.map")) given.put(item.split(":")[0].toUpperCase(), item.split(":")[1]);
        List<String> listeners = new ArrayList<>(), advertised = new ArrayList<>();
        Map<String, String> original = Map.copyOf(settings);
        settings.keySet().removeIf(key -> key.endsWith(BUILDER));
        protocols.clear();
        port = 0;
        for (String item : list("listeners")) {
            String name = item.split(":")[0].toUpperCase(), protocol = given.getOrDefault(name, name);
            int wanted = Integer.parseInt(item.substring(item.lastIndexOf(':') + 1));
            // The harness may have bound the port already.
            if (!ports.containsKey(name)) {
                try (var bound = shared.socketFactory().openServerSocket(name, new InetSocketAddress("127.0.0.1", wanted > 0 ? wanted : freePort()), 1, -1)) {
                    ports.put(name, bound.socket().getLocalPort());
                }
            }
            int listening = ports.get(name);
            if (list("controller.listener.names").contains(name)) {
                if (peerPort == 0) peerPort = listening;
                continue;
            }
            advertised.add(name + "://localhost:" + listening);
            String builder = original.getOrDefault("listener.name." + name.toLowerCase() + "." + BUILDER, original.get(BUILDER));
            if (builder != null && !builder.endsWith(".DefaultKafkaPrincipalBuilder")) {
                if (!protocol.equals("PLAINTEXT")) throw Runner.notApplicable("Java plugin: principal.builder.class");
                KafkaPrincipal principal = Utils.newInstance(builder, KafkaPrincipalBuilder.class)
                    .build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), name));
                if (!principal.getPrincipalType().equals("User")) throw Runner.notApplicable("Java plugin: principal.builder.class");
                relay(listening, listening = freePort(), principal.getName());
                protocol = requireLogin(name, principal.getName());
            }
            if (protocol.equals("PLAINTEXT") && !hasAuthorizer() && port == 0) port = listening;
            protocols.put(name, protocol);
            listeners.add(name + "://127.0.0.1:" + listening);
        }
        if (port == 0 && hasRole("broker")) {
            listeners.add("ADAPTER://127.0.0.1:" + (port = freePort()));
            protocols.put("ADAPTER", requireLogin("ADAPTER", user = "adapter"));
        }
        if (peerPort == 0) peerPort = freePort();
        settings.keySet().removeAll(List.of("controller.listener.names", "listeners", "advertised.listeners", "listener.security.protocol.map"));
        settings.put("peer.listen", "127.0.0.1:" + peerPort);
        if (listeners.isEmpty()) return;
        settings.put("listeners", text(listeners));
        settings.put("advertised.listeners", text(advertised));
        settings.put("listener.security.protocol.map", text(protocols.entrySet()).replace('=', ':'));
    }

    private String requireLogin(String listener, String name) {
        String prefix = "listener.name." + listener.toLowerCase();
        settings.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
        settings.put(prefix + ".plain.sasl.jaas.config", PLAIN + " required user_" + name + "=\"" + Wire.PASSWORD + "\";");
        return "SASL_PLAINTEXT";
    }

    /** A test's principal builder gives each plaintext listener a user. Here a relay logs in as that user. */
    private void relay(int from, int to, String name) throws IOException {
        var server = new ServerSocket(from, 100, InetAddress.getLoopbackAddress());
        relays.add(server);
        inThread(() -> {
            while (true) {
                Socket client = server.accept();
                client.setTcpNoDelay(true);
                inThread(() -> {
                    try (client; Wire wire = new Wire(to, name)) {
                        wire.socket.setSoTimeout(0);
                        inThread(() -> { try (wire) { client.getInputStream().transferTo(wire.socket.getOutputStream()); } });
                        wire.socket.getInputStream().transferTo(client.getOutputStream());
                    }
                });
            }
        });
    }

    private static void inThread(Closeable work) {
        Thread thread = new Thread(() -> { try { work.close(); } catch (IOException ended) { } }, "relay");
        thread.setDaemon(true);
        thread.start();
    }

    private void prepareSecurity() throws Exception {
        if (!hasRole("broker")) settings.keySet().removeIf(key -> key.matches("(ssl|sasl|listener.name)\\..*"));
        // mq refuses TLS settings that no listener uses.
        if (protocols.values().stream().noneMatch(protocol -> protocol.endsWith("SSL"))) settings.keySet().removeIf(key -> key.startsWith("ssl."));
        if (protocols.values().stream().allMatch("PLAINTEXT"::equals)) return;
        String certificates = System.getProperty("mq.certificates");
        settings.putAll(Map.of("peer.tls", "accept", "peer.ssl.keystore.location", certificates + "/node-1/peer.pem",
            "peer.ssl.truststore.location", certificates + "/node-1/peer-ca.pem"));
        for (String key : List.copyOf(settings.keySet()))
            if (key.matches("(listener.*)?ssl.(key|trust)store.location")) convertStore(key.replace(".location", ""));
        protocols.forEach((name, protocol) -> {
            String prefix = "listener.name." + name.toLowerCase(), key = prefix + ".plain.sasl.jaas.config";
            if (!protocol.startsWith("SASL") || settings.containsKey(key)) return;
            String mechanisms = settings.getOrDefault(prefix + ".sasl.enabled.mechanisms", settings.getOrDefault("sasl.enabled.mechanisms", "GSSAPI"));
            if (mechanisms.equals("GSSAPI") || mechanisms.contains("OAUTHBEARER")) throw Runner.notApplicable("Kerberos or unsigned tokens");
            if (!mechanisms.contains("PLAIN")) return;
            var own = Configuration.getConfiguration().getAppConfigurationEntry(name.toLowerCase() + ".KafkaServer");
            for (var entry : own != null ? own : Configuration.getConfiguration().getAppConfigurationEntry("KafkaServer"))
                if (entry.getLoginModuleName().equals(PLAIN))
                    settings.put(key, entry.getOptions().entrySet().stream().map(o -> o.getKey() + "=\"" + o.getValue() + "\"")
                        .collect(Collectors.joining(" ", PLAIN + " required ", ";")));
        });
    }

    /** From JKS to PKCS12. */
    private void convertStore(String prefix) throws Exception {
        if ("PEM".equals(settings.get(prefix + ".type"))) return;
        char[] password = settings.get(prefix + ".password").toCharArray();
        KeyStore old = KeyStore.getInstance(new File(settings.get(prefix + ".location")), password), fresh = KeyStore.getInstance("PKCS12");
        fresh.load(null, null);
        for (String alias : Collections.list(old.aliases())) {
            var protection = old.isKeyEntry(alias) ? new KeyStore.PasswordProtection(password) : null;
            fresh.setEntry(alias, old.getEntry(alias, protection), protection);
        }
        Path file = Files.createTempFile("store", ".p12");
        try (var out = Files.newOutputStream(file)) { fresh.store(out, password); }
        settings.putAll(Map.of(prefix + ".location", file.toString(), prefix + ".type", "PKCS12"));
    }

    void start() throws Exception {
        settings.put("controller.quorum.voters", text(shared.controllerQuorumVotersFuture().get().entrySet().stream()
            .map(voter -> voter.getKey() + "@127.0.0.1:" + voter.getValue().getPort()).toList()));
        spawn(settings);
        awaitReady(peerPort);
    }

    /** The end of a test needs no handover of leaderships. */
    void shutdown() throws Exception {
        boolean isCleanUp = Thread.currentThread().getName().startsWith("kafka-cluster-test-kit") || Servers.isCalledBy(".*(shutdownServers|tearDown).*");
        boolean wasAlive = isAlive();
        if (isCleanUp) kill(); else stop();
        // Kafka fences a broker before it ends, and mq just after.
        if (wasAlive && !isCleanUp) java.util.concurrent.locks.LockSupport.parkNanos(500_000_000);
        for (ServerSocket relay : relays) relay.close();
    }
}
