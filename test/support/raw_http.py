"""HTTP requests and responses as bytes, for what no client library sends."""
import contextlib
import http.client

JSON = "Content-Type: application/json"


def problem(response, status, saying="", error=None):
    assert (response.status, response.headers["Content-Type"]) == (status, "application/problem+json"), (response.status, response.body)
    told = response.json
    assert told["status"] == status and saying in told["detail"] and told["hint"] and error in (None, told["error"]), told
    return told


def head(node, line, *headers):
    return "\r\n".join([f"{line} HTTP/1.1", f"Host: {node.http}", *headers, "", ""]).encode()


def read_response(connection):
    """status, body"""
    with contextlib.closing(http.client.HTTPResponse(connection)) as response:
        response.begin()
        return response.status, response.read().decode()
