apiVersion: v2
name: mq
description: A distributed log that speaks Kafka's protocol. The manual is mq-kubernetes(7).
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.28.0-0"  # for the label pod-index
