apiVersion: v2
name: mq
description: A distributed log that speaks Kafka's protocol. The manual is mq-kubernetes(7).
# `./dev test --update` copies these two from meson.build.
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.28.0-0"  # for the label pod-index
