// The application of kafkajs; README.md says what it does.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { env, exit } from "node:process";

const { Kafka } = createRequire(import.meta.url)("kafkajs");
const login = env.CA && { ssl: { ca: readFileSync(env.CA) }, sasl: { mechanism: "scram-sha-256", username: env.NAME, password: `${env.NAME}-secret` } };
const client = new Kafka({ brokers: env.BROKERS.split(","), ...login });
const writer = client.producer();
const reader = client.consumer({ groupId: env.NAME });
reader.on(reader.events.CRASH, (crash) => crash.payload.restart || exit(1));
await writer.connect();
await reader.subscribe({ topics: ["in"], fromBeginning: true });
await reader.run({
  eachBatch: ({ batch }) => writer.send({ topic: `${env.NAME}-out`, messages: batch.messages.map(({ key, value }) => ({ key, value })) }),
});
