"""Starts mq or Apache Kafka, puts it on a model of a disk, and measures it under load."""
