# SPDX-License-Identifier: GPL-3.0-or-later
"""What an API server reports about itself and its objects, as flat dictionaries that can be compared."""
import re

AGGREGATED = {"Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}
METADATA = {"Accept": "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"}
KIND = "x-kubernetes-group-version-kind"
KEYWORDS = ("type", "format", "x-kubernetes-list-map-keys", "x-kubernetes-map-type", "x-kubernetes-patch-merge-key",
            "x-kubernetes-patch-strategy", "x-kubernetes-preserve-unknown-fields", "minimum", "maximum", "pattern")
CLIENTS = re.compile("kubectl.*|one|two|other")


def differences(theirs, ours, known):
    """A line for each key with different values, unless a pattern in `known` matches the line."""
    lines = (f"{key}: {theirs.get(key)} != {ours.get(key)}" for key in sorted(theirs.keys() | ours.keys())
             if theirs.get(key) != ours.get(key))
    return [line for line in lines if not any(re.search(pattern, line) for pattern in known)]


def roots(api):
    groups = api.call("GET", "/apis")["groups"]
    return ["/api/v1", *(f"/apis/{each['groupVersion']}" for group in groups for each in group["versions"])]


def discovery(api):
    facts = {}
    for root in roots(api):
        for each in api.call("GET", root)["resources"]:
            each.pop("storageVersionHash", None)
            facts[f"{root}/{each['name']}"] = {**each, "verbs": sorted(each["verbs"])}
    for group in (group for path in ("/api", "/apis") for group in api.call("GET", path, headers=AGGREGATED)["items"]):
        name = group["metadata"].get("name")
        for rank, version in enumerate(group["versions"]):
            for each in version["resources"]:
                path = f"{f'/apis/{name}' if name else '/api'}/{version['version']}/{each['resource']}"
                parts = {f"{path}/{part['subresource']}": part for part in each.pop("subresources", [])}
                for key, entry in {path: each, **parts}.items():
                    facts[key]["aggregated"] = {**entry, "verbs": sorted(entry["verbs"]), "rank": rank,
                                                "responseKind": entry["responseKind"]["kind"]}
    return facts


def _add_schema(facts, key, schema, definitions):
    if reference := schema.get("allOf", [schema])[0].get("$ref"):
        name = reference.rpartition("/")[2]
        schema = {**schema, **({"type": name} if "properties" in definitions[name] else definitions[name])}
    facts[key] = {word: schema[word] for word in KEYWORDS if word in schema}
    if schema.get("type") == "array":
        facts[key]["list"] = schema.get("x-kubernetes-list-type", "atomic")
    for name, field in schema.get("properties", {}).items():
        _add_schema(facts, f"{key}.{name}", field, definitions)
        facts[f"{key}.{name}"]["required"] = name in schema.get("required", [])
    for word in ("items", "additionalProperties"):
        if isinstance(schema.get(word), dict):
            _add_schema(facts, key + "[]", schema[word], definitions)


def openapi(document, other):
    """The operations, and the definitions that both documents have. A field names the definition that it refers to."""
    definitions, others = (each.get("definitions") or each["components"]["schemas"] for each in (document, other))
    facts = {}
    for name in definitions.keys() & others.keys():
        if "properties" in definitions[name]:
            _add_schema(facts, name, definitions[name], definitions)
    facts.update({f"{name} kind": schema[KIND] for name, schema in definitions.items() if KIND in schema})
    for path, item in document["paths"].items():
        for method, operation in item.items():
            if KIND in operation and operation["x-kubernetes-action"] not in ("watch", "watchlist", "connect"):
                facts[f"{path} {method}"] = (operation["x-kubernetes-action"], operation[KIND])
    return facts


def metadata(api, collections):
    """Of the objects that a client has written, without what only the built-in components' records would show."""
    facts = {}
    for path in collections:
        response = api.request("GET", path, headers=METADATA)
        for item in (response.body["items"] or []) if response.code != 404 else []:
            own = item["metadata"]
            managers = [each for each in own.pop("managedFields", []) if CLIENTS.fullmatch(each["manager"])]
            if not managers:
                continue
            key = f"{path.rpartition('/')[2]} {own.get('namespace', '')}/{own['name']}"
            for field, value in own.items():
                if isinstance(value, dict):
                    facts.update({f"{key} {field} {name}": text.replace(own["uid"], "UID")
                                  for name, text in value.items()})
                else:
                    facts[f"{key} {field}"] = bool(re.search("uid|Version|Timestamp", field)) or value
            for each in managers:
                name = f"{key} {each['manager']} {each['operation']} {each.get('subresource', '')}"
                facts[name] = each["apiVersion"]
                facts.update({f"{name} {field}": "owned" for field in _leaves(each["fieldsV1"])})
    return facts


def _leaves(fields):
    return [f"/{name}{rest}" for name, below in fields.items() for rest in _leaves(below) or [""]]
