# SPDX-License-Identifier: GPL-3.0-or-later
"""A device plug-in of the API v1beta1, which runs in the test's process."""
import queue
import struct
import subprocess
from collections.abc import Callable, Iterator

from grpc_mock import Message, encode, serve
from qdtest import wait_for

DIRECTORY = "/var/lib/kubelet/device-plugins"


class DevicePlugin:
    """`allocate` gives the ContainerAllocateResponse for a list of IDs. It prefers the last devices."""

    def __init__(self, name: str, ids: str, allocate: Callable[[list[str]], bytes], pre_start: bool = False) -> None:
        self.name, self.allocate, self.pre_start = name, allocate, pre_start
        self.resource = f"example.com/{name}"
        self.health = dict.fromkeys(ids, "Healthy")
        self.prepared: list[list[str]] = []
        self.updates: queue.Queue[bytes] = queue.Queue()

    def register(self, root: str) -> None:
        """`root` is the path of the node's root directory."""
        serve(f"{root}{DIRECTORY}/{self.name}.sock", self.handle)
        request = encode((1, "v1beta1"), (2, f"{self.name}.sock"), (3, self.resource))
        command = ["curl", "-s", "--http2-prior-knowledge", "--unix-socket", f"{root}{DIRECTORY}/kubelet.sock",
                   "--noproxy", "*", "-D-", "-H", "content-type: application/grpc", "--data-binary", "@-",
                   "http://localhost/v1beta1.Registration/Register"]
        body = struct.pack(">BI", 0, len(request)) + request
        wait_for(lambda: b"grpc-status: 0" in subprocess.run(command, input=body, capture_output=True).stdout, 30,
                 "the plug-in is registered")

    def report(self, **health: str) -> None:
        self.health.update(health)
        self.updates.put(encode(*((1, encode((1, name), (2, state))) for name, state in self.health.items())))

    def handle(self, path: str, request: Message) -> bytes | Iterator[bytes]:
        match path.removeprefix("/v1beta1.DevicePlugin/"):
            case "GetDevicePluginOptions":
                return encode((1, int(self.pre_start)), (2, 1))
            case "ListAndWatch":
                self.updates = queue.Queue()
                self.report()
                return iter(self.updates.get, None)
            case "GetPreferredAllocation":
                wish = request.message(1)
                return encode((1, encode(*((1, each) for each in wish.texts(1)[-wish.integer(3):]))))
            case "Allocate":
                return encode((1, self.allocate(request.message(1).texts(1))))
            case "PreStartContainer":
                self.prepared.append(request.texts(1))
                return b""
        raise AssertionError(path)
