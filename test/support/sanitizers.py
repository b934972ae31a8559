"""The process tests that are skipped when mq is built with a sanitizer."""
import fnmatch
import functools
import pathlib
import re

from support.node import MQ_OF_NODES

# What the tests do, and patterns for SUBJECT:NAME, which stands for the function test_NAME of SUBJECT_test.py.
LEFT_OUT = {
    "measures or limits memory": [
        "allocations:*",
        "api_limits:requests_that_measure_all_groups_*",
        "apply:*_in_bounded_memory",
        "hostile:a_browser_in_a_loop_*", "hostile:*_cost*_little*", "hostile:a_huge_length_*", "hostile:a_shard_does_not_keep_*",
        "hostile:batches_that_expand_*",
        "neighbours:a_burst_of_*_little_memory", "neighbours:a_burst_of_large_requests_*",
        "share:*_take_little_memory",
        "tls:an_idle_connection_costs_*",
    ],
    "forbids the system calls of a sanitizer": ["host_systems:the_unit_allows_*", "plugin_update:under_the_units_filter_*"],
    "freezes a mount, at which the leak check hangs": ["plugin_update:a_mount_that_hangs_*"],
    "needs the caller of dlopen(), which a sanitizer hides": ["plugin_update:*_by_origin"],
    "is too large for its time limit": [
        "api_records:odd_records_and_logs", "round_trip:a_million_*", "sasl:a_storm_of_logins_*",
        "settings_range:broker_settings_that_limit_clients", "watch:thousands_of_partitions_*",
    ],
    "needs io_uring, which mq turns off under a sanitizer": ["power_cuts:acknowledged_records_*"],
    "must use up the descriptors at a certain time": ["explain_mechanisms:a_connection_leak_is_named_*", "neighbours:an_operator_gets_in_*"],
    "crashes a plugin": ["plugin_author:check_survives_*"],
    "meets a leak inside MIT Kerberos": ["kerberos:an_expired_ticket_*"],
    "loads a plugin into Python": ["store:*", "store_credentials:*"],
    "preloads a library": [
        "api_costs:a_record_takes_few_*", "api_costs:*_of_a_long_list_*",
        "client_state:a_group_without_members_and_offsets_*", "client_state:silent_producers_make_room_*", "client_state:a_node_carries_*",
        "journal:deleted_records_leave_*", "undo_topics:emptied_test_topics_*",
        "dropped_connections:produce_needs_no_tcp_info",
        "durability:power_cuts_*", "journal:power_cuts_*", "replicas:power_cuts_*",
        "explain_brokers:a_slow_and_a_stuck_disk", "explain_brokers:why_the_isr_shrank_*",
        "harness:an_abort_at_the_exit_*", "harness:a_stop_that_hangs_*",
        "inputs:a_slow_resolver_*", "names:*", "oauth:*_a_slow_resolver", "ready:*_whose_name_is_unknown", "ready:*_stale_or_unknown",
        "plugin_lookup:*", "storage:a_disk_that_fails_*",
    ],
    "preloads a library that fails or delays a disk": [
        "disk_*:*", "link_disks:*",
        "availability:*_active_controller_hangs",
        "change_events:disks", "change_events:no_request_or_route_was_left_out",
        "file_systems:trims_and_retention_*", "file_systems:*_takes_every_free_block",
        "hand_over:*_successor_is_always_behind",
        "hints:*several_disks_*", "hints:no_suggestion_was_left_out",
        "neighbours:*_to_a_producer_on_another",
        "uptime:a_follower_with_a_slow_disk_*",
    ],
}


@functools.cache
def is_sanitized():
    return re.search(rb"__[at]san_init", pathlib.Path(MQ_OF_NODES).read_bytes()) is not None


def matches(pattern, path, function):
    return fnmatch.fnmatchcase(f"{path.name}:{function}", pattern.replace(":", "_test.py:test_"))


def reason_to_skip(path, function):
    for reason, patterns in LEFT_OUT.items():
        if any(matches(pattern, path, function) for pattern in patterns) and is_sanitized():
            return f"mq is built with a sanitizer, and the test {reason}"
    return None
