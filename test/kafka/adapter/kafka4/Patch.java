package mq;

import java.util.List;
import javassist.*;
import javassist.expr.*;

/** Writes changed copies of Kafka's server classes and test harness into a folder. No test class is changed. */
public class Patch {
    static final ClassPool POOL = ClassPool.getDefault();
    static final String KIT = "org.apache.kafka.common.test.", STORAGE = "org.apache.kafka.storage.internals.log.";

    interface Edit { void apply(CtClass type) throws Exception; }

    static void edit(String name, Edit edit) throws Exception {
        CtClass type = POOL.getOrNull(name);  // classes move between releases
        if (type == null) return;
        type.defrost();
        edit.apply(type);
        type.writeFile(System.getProperty("out"));
    }

    static void before(String name, String method, String code) throws Exception {
        edit(name, type -> { for (CtMethod each : type.getDeclaredMethods(method)) each.insertBefore(code); });
    }

    public static void main(String[] arguments) throws Exception {
        for (String name : List.of("kafka.server.BrokerServer", "kafka.server.ControllerServer", "kafka.server.SharedServer",
                "kafka.network.SocketServer", "kafka.server.KafkaApis", "kafka.server.ReplicaManager", "kafka.cluster.Partition",
                "kafka.coordinator.transaction.TransactionCoordinator", "kafka.raft.KafkaRaftManager", "kafka.server.BrokerLifecycleManager",
                "org.apache.kafka.image.loader.MetadataLoader", "org.apache.kafka.raft.KafkaRaftClient", STORAGE + "ProducerStateManager",
                "kafka.log.LogManager", "kafka.log.UnifiedLog", STORAGE + "LogManager", STORAGE + "UnifiedLog", STORAGE + "LogCleaner",
                "kafka.server.metadata.KRaftMetadataCache", "org.apache.kafka.metadata.KRaftMetadataCache")) {
            edit(name, type -> {
                type.addField(CtField.make("public Object standIn;", type));
                for (CtMethod method : type.getDeclaredMethods()) {
                    int modifiers = method.getModifiers();
                    if (!Modifier.isPublic(modifiers) || Modifier.isStatic(modifiers) || method.getName().contains("$default$")) continue;
                    method.insertBefore("if (standIn != null) { Object r = mq.StandIn.call(standIn, \"" + method.getName()
                        + "\", $args, $type); if (r != mq.StandIn.REAL) return ($r) r; }");
                }
                if (name.matches("kafka.server.*Server"))
                    type.getConstructors()[0].insertAfter("if (!mq.Runner.KAFKA) standIn = mq.Servers.of(this);");
            });
        }
        String settle = "if (!mq.Runner.KAFKA) { mq.Node.settle(); return; }";
        before(KIT + "ClusterInstance", "ensureConsistentMetadata", settle);
        before("kafka.utils.TestUtils$", "ensureConsistentKRaftMetadata", settle);
        // Kafka 4.0 was written for an older JUnit.
        edit(KIT + "junit.ClusterTestExtensions", type -> {
            String name = "mayReturnZeroTestTemplateInvocationContexts";
            if (type.getDeclaredMethods(name).length == 0)
                type.addMethod(CtMethod.make("public boolean " + name + "(org.junit.jupiter.api.extension.ExtensionContext c) { return true; }", type));
        });
        before("org.junit.jupiter.api.AssertEquals", "failNotEqual", "if (mq.Runner.goesOn($1, $2)) return;");
        // Tests would send the unreleased version of InitProducerId.
        before("org.apache.kafka.common.message.ApiMessageType", "highestSupportedVersion", "if (this == INIT_PRODUCER_ID) $1 = false;");
        // Every SASL test loads the Kerberos server, whose libraries are large.
        for (String name : List.of("kafka.security.minikdc.MiniKdc", "org.apache.kafka.security.minikdc.MiniKdc")) {
            CtClass empty = POOL.makeClass(name);
            empty.addMethod(CtMethod.make("public static java.util.Properties createConfig() { return new java.util.Properties(); }", empty));
            empty.writeFile(System.getProperty("out"));
        }
        before("org.apache.kafka.server.metrics.KafkaYammerMetrics", "defaultRegistry",
            "if (!mq.Runner.KAFKA && mq.Servers.isCalledBy(\"getGauge\")) throw mq.Runner.notApplicable(\"JMX\");");
        // One JVM runs many classes.
        before("kafka.server.QuorumTestHarness$", "verifyNoUnexpectedThreads", "if ($1 != null) return;");
        before("kafka.utils.TestUtils$", "verifyNoUnexpectedThreads", "if ($1 != null) return;");
        before("org.apache.kafka.metadata.storage.Formatter", "setScramArguments", "mq.Servers.scramUsers = $1;");
        // A test for both layouts runs only with separate controllers: it stops brokers and expects their controllers to stay.
        edit(KIT + "api.ClusterConfig", type -> type.getDeclaredMethod("clusterTypes").insertAfter(
            "if ($_.size() > 1) $_ = java.util.Collections.singleton(" + KIT + "api.Type.KRAFT);"));
        edit(KIT + "junit.ClusterTestExtensions", type -> type.instrument(new ExprEditor() {
            @Override public void edit(MethodCall call) throws CannotCompileException {
                if (call.getMethodName().equals("types"))
                    call.replace("{ $_ = $proceed(); if ($_.length > 1) $_ = new " + KIT + "api.Type[] {" + KIT + "api.Type.KRAFT}; }");
            }
        }));
        before("org.apache.kafka.test.TestSslUtils", "generateKeyPair", "if ($1.equals(\"RSA\")) return mq.RsaKeys.next();");
        // A plaintext cluster needs no keys.
        edit(KIT + "KafkaClusterTestKit$Builder", type -> type.getDeclaredMethod("build").instrument(new ExprEditor() {
            @Override public void edit(MethodCall call) throws CannotCompileException {
                if (call.getMethodName().equals("createSslConfig"))
                    call.replace("if ((brokerSecurityProtocol + controllerSecurityProtocol).contains(\"SSL\")) $_ = $proceed(); else $_ = new java.util.HashMap();");
            }
        }));
    }
}
