"""Gives settings to a node as flags, as Kafka's variables and by request."""
TOPIC, BROKER, GROUP = 2, 4, 32


def configuration(sh, flags="", variables=""):
    """({key: (value, source)}, notices)"""
    table, notices = sh.run(f"env {variables} mq serve --print-config {flags}")
    return {key: (" ".join(value), source) for key, *value, source in map(str.split, table.splitlines())}, notices


def variable(key):
    return "KAFKA_" + key.upper().replace(".", "_")


def alter(client, kind, name, settings, validate_only=False):
    """IncrementalAlterConfigs. Returns the error message, which is empty on success."""
    resource = dict(resourceType=kind, resourceName=name, configs=[dict(name=key, value=str(value)) for key, value in settings.items()])
    [result] = client.call("IncrementalAlterConfigs", 0, resources=[resource], validateOnly=validate_only).responses
    return f"error {result.errorCode}: {result.errorMessage or ''}" if result.errorCode else ""


def flags(settings):
    return [f"--set={name}={value}" for name, value in settings.items()]
