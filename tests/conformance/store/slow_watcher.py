# SPDX-License-Identifier: GPL-3.0-or-later
"""Watchers that read slowly, or not at all (R-52, R-53): each is told everything in order at its own pace, from however far
behind it begins, and costs the agent little memory. What has left the window of a thousand events before it was taken ends
the stream, with nothing skipped."""
import json
import re
import socket
import urllib.parse
import urllib.request

from local_cluster import call
from qdtest import Case, main, proves, wait_for
from solo_agent import SoloAgent

BIG = 50  # MiB of events; with ten more as many as the window holds (64)
WINDOW = 1000
MEBIBYTE = 1024 * 1024
INDEX = re.compile(rb'"modifiedIndex":(\d+)')


def write(agent, key, size):
    body = urllib.parse.urlencode({"value": "v" * size}).encode()
    request = urllib.request.Request(f"{agent.endpoint()}/v2/keys/slow/{key}", body, method="PUT")
    with urllib.request.urlopen(request, timeout=20) as answer:
        return json.load(answer)["node"]["modifiedIndex"]


def status(agent, field):
    """In MiB, of the agent's process."""
    with open(f"/proc/{agent.process.pid}/status", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith(field)) // 1024


def forget_peak(agent):
    with open(f"/proc/{agent.process.pid}/clear_refs", "w", encoding="ascii") as file:
        file.write("5")


class Stream:
    """A watch as a stream that is read only when it is asked to be."""

    def __init__(self, agent, query=""):
        self.socket = socket.socket()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        self.socket.settimeout(20)
        self.socket.connect((agent.address, 2379))
        path = f"/v2/keys/slow?wait=true&stream=true&recursive=true{query}"
        self.socket.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        self.buffer = bytearray()
        self.heard = []  # the indexes of the events that have come whole
        self.ended = False
        while b"\r\n\r\n" not in self.buffer:
            self.buffer += self.socket.recv(1)
        self.buffer.clear()

    def read(self):
        """False at the end, whether by the last chunk or by the connection's."""
        try:
            piece = self.socket.recv(MEBIBYTE)
        except ConnectionError:
            return False
        self.buffer += piece
        self.take()
        return bool(piece) and not self.ended

    def take(self):
        while True:
            line = self.buffer.find(b"\r\n")
            if line < 0:
                return
            size = int(self.buffer[:line], 16)
            if len(self.buffer) < line + 2 + size + 2:
                return
            if size == 0:
                self.ended = True
                return
            self.heard.append(int(INDEX.search(self.buffer, line + 2).group(1)))
            del self.buffer[:line + 2 + size + 2]


class SlowWatcher(Case):
    def agent(self, base):
        agent = SoloAgent(base)
        self.addCleanup(agent.stop)
        return agent.found()

    def stream(self, agent, query=""):
        out = Stream(agent, query)
        self.addCleanup(out.socket.close)
        return out

    @proves("R-52", "R-53")
    def test_1_far_behind_or_not_reading_each_hears_all_and_costs_little(self):
        agent = self.agent("127.0.0.215")
        live = [self.stream(agent) for _ in range(3)]
        written = [write(agent, number, MEBIBYTE) for number in range(BIG)]
        late = [self.stream(agent, f"&waitIndex={written[0]}") for _ in range(3)]
        forget_peak(agent)
        before = status(agent, "VmRSS")
        # They read a piece at a time, and while they do more happens.
        for number in range(BIG, BIG + 10):
            written.append(write(agent, number, MEBIBYTE))
            for each in live + late:
                for _ in range(20):
                    each.read()
        for each in live + late:
            while len(each.heard) < len(written):
                self.assertTrue(each.read())
        written.append(write(agent, "last", 10))
        for each in live + late:
            while each.heard[-1] != written[-1]:
                self.assertTrue(each.read())
            self.assertEqual(each.heard, written)
        # Ten MiB of new values stand in the tree, the window and the log; each stream has some that wait.
        grown = status(agent, "VmHWM") - before
        self.assertLess(grown, 10 * 4 + 6 * 16)

    @proves("R-53")
    def test_2_what_has_left_the_window_ends_it_and_skips_nothing(self):
        agent = self.agent("127.0.0.216")
        slow = self.stream(agent)
        written = [write(agent, number, MEBIBYTE) for number in range(20)]
        written += [write(agent, number, 10) for number in range(WINDOW)]
        while slow.read():
            pass
        self.assertTrue(slow.ended)  # orderly, as etcd ends it
        self.assertLess(len(slow.heard), 20)
        self.assertEqual(slow.heard, written[:len(slow.heard)])
        # Where it would go on there is nothing any more, and it is told so.
        path = f"/v2/keys/slow?wait=true&recursive=true&waitIndex={slow.heard[-1] + 1}"
        code, body = call(agent.endpoint(), "GET", path)
        self.assertEqual((code, json.loads(body)["errorCode"]), (400, 401))
        # From the window's beginning an event at a time, as etcd's clients do.
        path = f"/v2/keys/slow?wait=true&recursive=true&waitIndex={written[-WINDOW]}"
        self.assertEqual(json.loads(call(agent.endpoint(), "GET", path)[1])["node"]["modifiedIndex"], written[-WINDOW])


if __name__ == "__main__":
    main()
