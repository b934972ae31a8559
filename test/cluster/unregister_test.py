"""UnregisterController, as Kafka's admin client sends it."""
from support.logins import Client
from support.quorum import Quorum
from support.wire import eventually

INVALID_REQUEST, CONTROLLER_ID_NOT_REGISTERED = 42, 136


def test_only_a_stopped_controller_that_is_no_voter_is_forgotten():
    with Quorum(2, "--set", "broker.session.timeout.ms=5000", brokers=1) as cluster, Client(cluster[3].port, timeout=90) as client:
        def unregister(node):
            """The error code and the message."""
            response = client.call("UnregisterController", 0, controllerId=node)
            return response.errorCode, response.errorMessage

        def is_refused(node, error, words):
            return eventually(lambda: (result := unregister(node))[0] == error and words in result[1], 60)

        assert is_refused(9, CONTROLLER_ID_NOT_REGISTERED, "node 9") and is_refused(3, CONTROLLER_ID_NOT_REGISTERED, "node 3")
        assert is_refused(2, INVALID_REQUEST, "is a voter")
        assert eventually(lambda: cluster.mq("cluster", "leave", "2", "--yes", check=False).returncode == 0, 60), cluster.logs()
        assert is_refused(2, INVALID_REQUEST, "is running")
        cluster[2].kill()
        assert eventually(lambda: unregister(2)[0] == 0, 60), cluster.logs()
        assert unregister(2)[0] == CONTROLLER_ID_NOT_REGISTERED
