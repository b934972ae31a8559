package mq;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/** Reads lines "CLASS TAB WANTED TAB UNWANTED" (patterns for method names), and prints one line for each test. */
public class Runner implements TestExecutionListener {
    public static final boolean KAFKA = Boolean.getBoolean("mq.kafka");
    private static final PrintStream RESULTS = System.out;
    private static final long STUCK_MS = 420_000;
    private static volatile String needs;
    private static volatile long began = System.currentTimeMillis();
    private static final Map<String, String> differences = Collections.synchronizedMap(new LinkedHashMap<>());
    static volatile String crash, current = "(setup)";
    static volatile boolean usedNode;
    static PrintStream log = System.err;

    /** Marks the running test as not applicable, even if it swallows the error. */
    public static Error notApplicable(String what) {
        if (needs == null) needs = what;
        return new Error("not applicable: " + what);
    }

    /** With --all-differences, a failed assertEquals fails the test, but lets it go on to its later checks. */
    public static boolean goesOn(Object expected, Object actual) {
        Error error = new AssertionError(difference(String.valueOf(expected), String.valueOf(actual)));
        if (!Boolean.getBoolean("mq.allDifferences") || differences.size() >= 30
            || Arrays.stream(error.getStackTrace()).anyMatch(at -> at.getMethodName().matches("(?i)(wait|retry|tryUntil|assertThrows).*"))) return false;
        log.println("expected: " + expected + "\n  actual: " + actual);
        differences.putIfAbsent(error.getMessage(), describe(error).replace("AssertionError: ", ""));
        return true;
    }

    /** Of two long texts, the fields that the other lacks. */
    private static String difference(String expected, String actual) {
        List<String> left = new ArrayList<>(List.of(expected.split(", "))), right = new ArrayList<>(List.of(actual.split(", ")));
        if (left.size() > 4) left.removeIf(right::remove);
        return String.format("expected %.250s but was %.250s", left, right);
    }

    public static void main(String[] arguments) throws Exception {
        new Timer(true).schedule(new TimerTask() {
            public void run() {
                if (System.currentTimeMillis() - began < STUCK_MS) return;
                report(needs == null ? "broken" : "n/a", needs == null ? "does not end" : needs);
                Runtime.getRuntime().halt(1);
            }
        }, 0, 5000);
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in));
        System.setIn(InputStream.nullInputStream());
        for (String line; (line = orders.readLine()) != null; ) {
            String[] order = line.split("\t", -1);
            log = new PrintStream(new FileOutputStream(Path.of(arguments[0], order[0] + ".log").toFile()), true);
            System.setOut(log);
            System.setErr(log);
            PostDiscoveryFilter filter = test -> FilterResult.includedIf(
                !(test.getSource().orElse(null) instanceof MethodSource method)
                    || method.getMethodName().matches(order[1]) && !method.getMethodName().matches(order[2]) && mayUseCluster(method));
            LauncherFactory.create().execute(LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(order[0]))
                .filters(filter).configurationParameter("junit.jupiter.execution.timeout.default", "150s")
                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                .configurationParameter("junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}").build(), new Runner());
            Node.killAll();
            boolean leaked = Thread.getAllStackTraces().keySet().stream().anyMatch(t -> t.getName().matches("(?i).*(kafka|consumer|stream).*"));
            RESULTS.println(leaked ? "end" : "next");
            if (leaked) break;
        }
        Runtime.getRuntime().halt(0);
    }

    /** Beside @ClusterTest methods, the other methods of a class are unit tests. */
    private static boolean mayUseCluster(MethodSource source) {
        return isClusterTest(source.getJavaMethod()) || source.getClassName().endsWith("KRaftClusterTest")
            || Arrays.stream(source.getJavaClass().getDeclaredMethods()).noneMatch(Runner::isClusterTest);
    }

    private static boolean isClusterTest(java.lang.reflect.Method method) {
        return Arrays.stream(method.getAnnotations()).anyMatch(a -> a.annotationType().getSimpleName().startsWith("ClusterTe"));
    }

    private static String nameOf(TestIdentifier test) {
        if (!(test.getSource().orElse(null) instanceof MethodSource method)) return "(class)";
        String last = test.getUniqueIdObject().getLastSegment().getValue();
        return method.getMethodName() + (last.startsWith("#") ? last : "");
    }

    @Override public void executionStarted(TestIdentifier test) {
        current = nameOf(test);
        began = System.currentTimeMillis();
        needs = crash = null;
        differences.clear();
        usedNode = Node.ALL.stream().anyMatch(Node::isAlive);
        Node.ALL.removeIf(node -> !node.isAlive());
        if (test.isTest()) log.println("=== " + current + " " + test.getDisplayName());
    }

    @Override public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Throwable error = result.getThrowable().orElse(null);
        if (!test.isTest() && error == null && crash == null) return;
        current = nameOf(test);
        if (error != null) error.printStackTrace(log);
        if (error != null || crash != null) Node.ALL.forEach(node -> log.println(node.lastLines()));
        if (crash != null) report("broken", crash);
        else if (needs != null) report("n/a", needs);
        else if (result.getStatus() == TestExecutionResult.Status.ABORTED) report("n/a", "an assumption of the test");
        else if (error != null || !differences.isEmpty()) report("failed", String.join(" ", differences.values()) + (error == null ? "" : " " + describe(error)));
        else if (usedNode || KAFKA) report("passed", "");
        else report("n/a", "starts no broker");
        crash = null;
    }

    private static String describe(Throwable error) {
        String place = Arrays.stream(error.getStackTrace()).filter(at -> at.getClassName().endsWith("Test")).limit(3)
            .map(at -> ":" + at.getLineNumber()).reduce("", String::concat);
        Throwable root = error;
        while (root.getCause() != null) root = root.getCause();
        String text = error + (error.toString().contains(root.toString()) ? "" : " / " + root);
        return place + " " + text.replaceAll("\\b([a-z0-9]+\\.){2,}(?=[A-Z])", "");
    }

    private static void report(String outcome, String detail) {
        RESULTS.printf("%s\t%s\t%d\t%.3000s%n", outcome, current, (System.currentTimeMillis() - began) / 1000, detail.replaceAll("[^!-~]+", " "));
    }
}
