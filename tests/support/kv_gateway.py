# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls to an agent's v3 keyspace through etcd's JSON gateway."""
import base64
import json

from local_cluster import call


def v3(agent, path: str, **fields) -> dict:
    """The response, or the error document. Fields that are bytes are sent in base64."""
    document = {name: base64.b64encode(value).decode() if isinstance(value, bytes) else value
                for name, value in fields.items()}
    return json.loads(call(agent.endpoint(), "POST", f"/v3/{path}", document=document)[1])


def put_v3(agent, key: bytes, value: bytes, **fields) -> int:
    """Returns the revision."""
    response = v3(agent, "kv/put", key=key, value=value, **fields)
    assert "header" in response, response
    return int(response["header"]["revision"])


def contents(agent, **fields) -> dict[bytes, bytes]:
    response = v3(agent, "kv/range", key=b"\0", range_end=b"\0", **fields)
    assert "header" in response, response
    return {base64.b64decode(each["key"]): base64.b64decode(each.get("value", "")) for each in response.get("kvs", [])}
