package mq;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.ApiMessage;

/** One mq process, started from a server.properties. */
public class Node {
    static final Set<Node> ALL = new CopyOnWriteArraySet<>();
    /** The tests assume Kafka's defaults; mq-kafka(7) lists these differences. */
    private static final Map<String, String> DEFAULTS = Map.of("auto.create.topics.enable", "true",
        "compression.type", System.getProperty("mq.compression"),
        "default.replication.factor", "1", "min.insync.replicas", "1", "broker.session.timeout.ms", "9000", "replica.lag.time.max.ms", "30000",
        "leader.imbalance.check.interval.seconds", "300", "disk.reserve.bytes", "0", "logging.format", "text", "log.journal.bytes", "4194304");
    private static int portsGiven;

    public final int id;
    public int port;  // for the adapter's requests; 0 on a controller
    String user;
    private volatile Process process;
    private Path output;

    public Node(int id) { this.id = id; }

    /** Below the kernel's range. The JVM has a network namespace of its own. */
    public static synchronized int freePort() {
        return 20000 + portsGiven++ % 1000;
    }

    public void spawn(Map<String, String> settings) throws IOException {
        Properties all = new Properties();
        all.putAll(DEFAULTS);
        all.put("balance.mode", "off");
        all.putAll(settings);
        Path file = Files.createTempFile("node", ".properties");
        try (Writer out = Files.newBufferedWriter(file)) { all.store(out, null); }
        if (output == null) output = Files.createTempFile("node", ".log");
        // One at a time: until a child runs mq, it holds the JVM's sockets, and with them the port of the next node.
        synchronized (Node.class) {
            process = new ProcessBuilder(System.getProperty("mq.binary"), "serve", "--config", file.toString()).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile())).start();
        }
        Runner.usedNode = true;
        ALL.add(this);
    }

    /** Waits until a broker lists itself, or until a controller listens. */
    public void awaitReady(int peerPort) throws Exception {
        for (long end = System.currentTimeMillis() + 60_000; isAlive() && System.currentTimeMillis() < end; Thread.sleep(30)) {
            try {
                if (port == 0) new Wire(peerPort, null).close();
                if (port == 0 || metadata().brokers().find(id) != null) return;
            } catch (IOException notYet) { }
        }
        String text = lastLines();
        process.destroyForcibly();
        process = null;
        throw new IllegalStateException("mq does not start: " + text.substring(Math.max(0, text.length() - 500)));
    }

    public void stop() {
        Process ending = process;
        if (ending == null) return;
        ending.destroy();
        await(ending);
        if (ending.isAlive()) Runner.crash = "node " + id + " ignores SIGTERM";
        kill();
    }

    public void kill() {
        Process ending = process;
        if (ending == null) return;
        if (!ending.isAlive() && ending.exitValue() > 128 && ending.exitValue() != 143) Runner.crash = "node " + id + " ended with " + ending.exitValue();
        await(ending.destroyForcibly());
        process = null;
    }

    private static void await(Process ending) {
        for (long end = System.currentTimeMillis() + 60_000; ending.isAlive() && System.currentTimeMillis() < end; )
            java.util.concurrent.locks.LockSupport.parkNanos(5_000_000);
    }

    static void killAll() { ALL.forEach(Node::kill); }

    public boolean isAlive() {
        Process now = process;
        return now != null && now.isAlive();
    }

    String lastLines() {
        try {
            List<String> lines = Files.readAllLines(output);
            return "--- node " + id + "\n" + String.join("\n", lines.subList(Math.max(0, lines.size() - 60), lines.size()));
        } catch (IOException e) {
            return e.toString();
        }
    }

    <T> T ask(ApiMessage request, int version) throws IOException {
        try (Wire wire = new Wire(port, user)) { return wire.call(request, version); }
    }

    public MetadataResponseData metadata() throws IOException {
        return ask(new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false), 12);
    }

    static List<Node> brokers() { return ALL.stream().filter(node -> node.port != 0 && node.isAlive()).toList(); }

    /** Stands for the waits for a metadata offset: until all brokers describe the topics alike. */
    public static void settle() throws Exception {
        for (int round = 0; round < 150; round++) {
            Thread.sleep(100);
            Set<Object> views = new HashSet<>();
            for (Node node : brokers()) views.add(node.metadata().topics().toString());
            if (views.size() <= 1) return;
        }
        throw new AssertionError("the brokers' metadata stays different");
    }
}
