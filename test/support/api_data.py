"""Writes and reads topics through the JSON API."""
from support.tiered import settings
from support.wire import eventually

SMALL = settings(offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, durability="page-cache", shards=2)
TWO_OFFSETS_PARTITIONS = settings(offsets_topic_num_partitions=2, durability="page-cache", shards=2)
# No leader moves unless a test moves it.
STEADY = settings(broker_session_timeout_ms=120000, replica_lag_time_max_ms=120000, auto_leader_rebalance_enable="false")
WITHIN = 60


def create(api, name, partitions=1, replicas=1, **configs):
    api.post("/topics", {"name": name, "partitions": partitions, "replication_factor": replicas,
                         "settings": {key.replace("_", "."): str(text) for key, text in configs.items()}})
    return served(api, name)


def served(api, name):
    """Returns the path of the topic's records, once this broker can read them from every leader."""
    path = f"/topics/{name}/records"
    assert eventually(lambda: api.request("GET", path).json.get("errors") == [], WITHIN)
    return path


def post_all(api, path, records):
    result = api.post(f"{path}/batch", {"records": records})
    assert result["errors"] == [], result
    return result["records"]


def complete(api, path, **query):
    """The response, once every leader has reported its offsets."""
    def known():
        response = api.get(path, **query)
        items = response.get("items", [response])
        return all(item.get("records", item.get("offset")) is not None for item in items) and response
    response = eventually(known, WITHIN)
    assert response, api.get(path, **query)
    return response
