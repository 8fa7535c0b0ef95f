# SPDX-License-Identifier: GPL-3.0-or-later
"""The Node service of a CSI driver with its registrar, written from the specification: csi_mock.py NAME NODE

A volume is a directory in /store. The driver appends each call to /store/NODE.calls, and refuses calls that are out
of order. The file /store/VOLUME.METHOD makes that method "hang" after its work, "fail", or "lie" that it has worked.
The driver with the name "nonsense" sends an invalid response to NodeGetInfo.
"""
import ctypes
import json
import os
import signal
import sys
import time
from pathlib import Path

from grpc_mock import Status, encode, serve

NAME, NODE = sys.argv[1:]
ENDPOINT = f"/var/lib/kubelet/plugins/{NAME}.sock"
REGISTRATION = f"/var/lib/kubelet/plugins_registry/{NAME}-reg.sock"
FAILED_PRECONDITION, MS_BIND = 9, 4096
STAGE_UNSTAGE_VOLUME, EXPAND_VOLUME = 1, 3
LIBC = ctypes.CDLL(None)


def require(condition, message):
    if not condition:
        raise Status(FAILED_PRECONDITION, message)


def mounts():
    """The source directory of each mount point."""
    return {fields[4]: fields[3] for fields in map(str.split, Path("/proc/self/mountinfo").read_text().splitlines())}


def bind(source, target):
    require(target in mounts() or LIBC.mount(source.encode(), target.encode(), None, MS_BIND, None) == 0, "no mount")


def unbind(target):
    require(target not in mounts() or LIBC.umount(target.encode()) == 0, "busy")


def data_of(request):
    os.makedirs("/store/" + request.text(1), exist_ok=True)
    return "/store/" + request.text(1)


def stage(request):
    bind(data_of(request), request.text(3))
    access = request.message(4).message(2)
    return {"attachment": request.map(2), "secrets": request.map(5), "context": request.map(6),
            "access": [access.text(1), access.texts(2), request.message(4).message(3).integer(1)]}


def publish(request):
    is_inline = request.map(8).get("csi.storage.k8s.io/ephemeral") == "true"
    require(is_inline or request.text(3) in mounts(), "not staged")
    Path(request.text(4)).mkdir(exist_ok=True)
    bind(data_of(request) if is_inline else request.text(3), request.text(4))
    return {"target": request.text(4), "readOnly": request.integer(6), "secrets": request.map(7),
            "context": request.map(8)}


def unstage(request):
    require(not any(point.endswith("/mount") and source.endswith("/" + request.text(1))
                    for point, source in mounts().items()), "still published")
    unbind(request.text(2))


def expand(request):
    require(request.text(2) in mounts(), "not published")
    return {"bytes": request.message(3).integer(1)}


def fault(volume, method):
    try:
        return Path(f"/store/{volume}.{method}").read_text()
    except FileNotFoundError:
        return ""


def handle_node(path, request):
    method, volume = path.removeprefix("/csi.v1.Node/Node").removesuffix("Volume"), request.text(1)
    if method == "GetInfo":
        topology = encode((1, encode((1, "example.com/zone"), (2, "east"))))
        return b"\xff" * 9 if NAME == "nonsense" else encode((1, "id-" + NODE), (2, 20), (3, topology))
    if method == "GetCapabilities":
        return encode(*((1, encode((1, encode((1, each))))) for each in (STAGE_UNSTAGE_VOLUME, EXPAND_VOLUME)))
    require(fault(volume, method) != "fail", "the array is offline")
    if fault(volume, method) == "lie":
        return None
    details = {"Stage": stage, "Publish": publish, "Unpublish": lambda each: unbind(each.text(2)), "Unstage": unstage,
               "Expand": expand}[method](request)
    with open(f"/store/{NODE}.calls", "a", encoding="utf-8") as log:
        log.write(json.dumps({"method": method, "volume": volume, **(details or {})}) + "\n")
    while fault(volume, method) == "hang":
        time.sleep(0.1)
    return None


def handle_registration(path, _):
    if path == "/pluginregistration.Registration/GetInfo":
        return encode((1, "CSIPlugin"), (2, NAME), (3, ENDPOINT), (4, "1.0.0"))
    return None


if __name__ == "__main__":
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    serve(ENDPOINT, handle_node)
    serve(REGISTRATION, handle_registration)
    signal.sigwait([signal.SIGTERM])
    os.unlink(REGISTRATION)
