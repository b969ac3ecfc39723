"""Validates answers against docs/openapi.yaml, and checks that generators can use that file."""

import functools
import json
import re
from pathlib import Path

import jsonschema_rs
import yaml

API = yaml.load((Path(__file__).resolve().parents[2] / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)
LINES = "application/x-ndjson"
# Their answers have several forms, which share no member.
WITHOUT_REQUIRED_MEMBERS = {"purge"}
# The name of a repository, a variable, a webhook or a file may contain slashes.
PATTERN_OF_PARAMETER = {"repository": ".+?", "variable": ".+", "webhook": ".+?", "path": ".+"}


def path_pattern(path):
    return re.compile(re.sub(r"\\\{(\w+)\\\}", lambda found: PATTERN_OF_PARAMETER.get(found[1], "[^/]+"), re.escape(path)))


OPERATIONS = {f"{method.upper()} {path}": item[method] for path, item in API["paths"].items() for method in item if method != "parameters"}
PATTERNS = {route: path_pattern(route) for route in OPERATIONS}


def resolve(node):
    return resolve(functools.reduce(dict.get, node["$ref"].split("/")[1:], API)) if "$ref" in node else node


def merge_parts(schema):
    """Returns one schema with the members of all parts of `allOf`."""
    schema = resolve(schema)
    if "allOf" not in schema:
        return schema
    parts = [*map(merge_parts, schema["allOf"]), schema]
    return {
        "type": "object",
        "nullable": schema.get("nullable", False),
        "properties": {name: member for part in parts for name, member in part.get("properties", {}).items()},
        "required": sorted({name for part in parts for name in part.get("required", [])}),
    }


def closed(schema):
    """Translates a schema into JSON Schema, and forbids undescribed members. The file allows them, so that a release can add some."""
    schema = dict(merge_parts(schema))
    if schema.get("type") == "object":
        schema["properties"] = {name: closed(member) for name, member in schema.get("properties", {}).items()}
        schema.setdefault("additionalProperties", False)
    for key in ("items", "additionalProperties"):
        if isinstance(schema.get(key), dict):
            schema[key] = closed(schema[key])
    if schema.pop("nullable", False):
        schema["type"] = [schema["type"], "null"]
    return schema


def content_of(route, status):
    responses = OPERATIONS[route]["responses"]
    return resolve(responses.get(str(status)) or (responses["default"] if status >= 400 else {})).get("content", {})


@functools.cache
def validator(route, status, kind):
    return jsonschema_rs.Draft202012Validator(closed(content_of(route, status)[kind]["schema"]), validate_formats=True)


def check_answer(method, target, accept, response):
    """Yields a text for each difference between an answer and its description."""
    request = f"{method} {target.partition('?')[0]}"
    route = next((route for route, pattern in PATTERNS.items() if pattern.fullmatch(request)), None)
    status, kind = response.status, response.headers.get_content_type()
    if not route:
        yield f"{request}: the route is not described"
        return
    content = content_of(route, status)
    if status < 400 and str(status) not in OPERATIONS[route]["responses"]:
        yield f"{route}: the status {status} is not described"
    elif not response.body or "*/*" in content or "application/octet-stream" in content:
        return
    elif kind not in content:
        yield f"{route}: {status} with {kind} is not described"
    elif LINES in content and (kind == LINES) == (accept == "application/json"):
        yield f"{route}: {kind} is the wrong answer to Accept: {accept}"
    elif kind.endswith("json"):
        for text in response.body.splitlines() if kind == LINES else [response.body]:
            for error in validator(route, status, kind).iter_errors(json.loads(text)):
                member = ".".join(step for step in error.instance_path if isinstance(step, str))
                yield f"{route}: {status} differs from its description at '{member}': {error.message[-200:]}"


def members_with_default(schema):
    schema = merge_parts(schema)
    yield from members_with_default(schema["items"]) if "items" in schema else ()
    for name, member in schema.get("properties", {}).items():
        yield from [name] if "default" in resolve(member) else members_with_default(member)


def check_description():
    for route, operation in OPERATIONS.items():
        for media in operation.get("requestBody", {}).get("content", {}).values():
            for name in members_with_default(media["schema"]):
                yield f"{route}: state the default of '{name}' in words, because openapi-typescript makes a member with `default` required"
        for content in (resolve(response).get("content", {}) for response in operation["responses"].values()):
            if LINES in content and "application/json" not in content:
                yield f"{route} answers with lines, so it needs application/json too"
            for schema in (merge_parts(media["schema"]) for kind, media in content.items() if kind.endswith(("/json", "+json"))):
                if not schema.get("required") and operation["operationId"] not in WITHOUT_REQUIRED_MEMBERS:
                    yield f"{route}: an answer declares no required members"
