"""A librdkafka consumer that takes longer for each record than max.poll.interval.ms allows: rare_poller.py BROKERS GROUP TOPIC"""
import ctypes
import ctypes.util
import sys
import time

CONSUMER, ANY_PARTITION, RECORDS = 1, -1, 100

library = ctypes.CDLL(ctypes.util.find_library("rdkafka") or "librdkafka.so.1")


def call(name, *arguments):
    function = getattr(library, f"rd_kafka_{name}")
    function.restype = ctypes.c_void_p
    return ctypes.c_void_p(function(*(one.encode() if isinstance(one, str) else one for one in arguments)))


def main(brokers, group, topic):
    configuration = call("conf_new")
    for name, value in {"bootstrap.servers": brokers, "group.id": group, "auto.offset.reset": "earliest", "max.poll.interval.ms": 1000,
                        "session.timeout.ms": 1000, "heartbeat.interval.ms": 100, "enable.auto.commit": "false"}.items():
        call("conf_set", configuration, name, str(value), None, ctypes.c_size_t(0))
    consumer = call("new", CONSUMER, configuration, None, ctypes.c_size_t(0))
    call("poll_set_consumer", consumer)
    topics = call("topic_partition_list_new", 1)
    call("topic_partition_list_add", topics, topic, ANY_PARTITION)
    call("subscribe", consumer, topics)
    for _ in range(RECORDS):
        # The first field of a message is its error.
        while not (message := call("consumer_poll", consumer, 100)) or ctypes.c_int.from_address(message.value).value != 0:
            pass
        time.sleep(2.5)


if __name__ == "__main__":
    main(*sys.argv[1:])
