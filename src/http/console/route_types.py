"""Turns /openapi.json into lib/routes.d.ts, the types of the routes. test/cluster/console_types_test.py keeps that file fresh."""
import json
import pathlib
from typing import Any

Schema = dict[str, Any]

PATH = pathlib.Path(__file__).resolve().parent / "lib/routes.d.ts"
SCALARS = {"boolean": "boolean", "integer": "number", "number": "number", "string": "string", "null": "null"}
JSON = "application/json"


def type_of(schema: Schema) -> str:
    if "$ref" in schema:
        return schema["$ref"].rpartition("/")[2]
    if "anyOf" in schema:
        return " | ".join(map(type_of, schema["anyOf"]))
    if "enum" in schema:
        return " | ".join(map(json.dumps, schema["enum"]))
    kind = schema.get("type")
    if isinstance(kind, list):
        return " | ".join(type_of(schema | {"type": one}) for one in kind)
    if kind == "array":
        return f"List<{type_of(schema['items'])}>"
    if kind == "object" and isinstance(schema.get("additionalProperties"), dict):
        return f"{{ [key: string]: {type_of(schema['additionalProperties'])} }}"
    if kind == "object":
        return f"{{ {' '.join(members_of(schema))} }}"
    return SCALARS[kind] if kind else "any"


def members_of(schema: Schema) -> list[str]:
    required = schema.get("required", [])
    return [f"{name if name.isidentifier() else json.dumps(name)}{'' if name in required else '?'}: {type_of(member)};"
            for name, member in schema.get("properties", {}).items()]


def route_members(operation: Schema) -> list[str]:
    """A call takes the arguments of the path, the query and the body in one object."""
    parameters = operation.get("parameters", [])
    body = operation["requestBody"]["content"][JSON]["schema"] if "requestBody" in operation else {}
    arguments = {"type": "object",
                 "properties": {one["name"]: one.get("content", {}).get(JSON, one)["schema"] for one in parameters} | body.get("properties", {}),
                 "required": [one["name"] for one in parameters if one["required"]] + body.get("required", [])}
    content = operation["responses"][max(status for status in operation["responses"] if status.startswith("2"))]["content"]
    events = {name: schema for name, schema in content.get("text/event-stream", {}).get("x-events", {}).items() if name not in ("end", "error")}
    parts = {"arguments": arguments, "result": content[JSON]["schema"]}
    if events:
        parts["events"] = {"type": "object", "properties": events, "required": list(events)}
    return members_of({"properties": parts, "required": list(parts)})


def block(head: str, lines: list[str]) -> list[str]:
    return [f"{head} {{", *(f"  {line}" for line in lines), "}"]


def declarations(document: Schema) -> str:
    lines = [line for name, schema in sorted(document["components"]["schemas"].items()) for line in block(f"interface {name}", members_of(schema))]
    lines += block("interface Routes", [line for path, methods in sorted(document["paths"].items()) for method, operation in methods.items()
                                        for line in block(f'"{method.upper()} {path}":', route_members(operation))])
    return "\n".join(["// Generated from /openapi.json by ./dev test --update.", *block("declare namespace Api", lines), ""])
