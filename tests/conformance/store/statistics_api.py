# SPDX-License-Identifier: GPL-3.0-or-later
"""What three real agents say of themselves: /v2/stats, /metrics, /debug/vars, beside Debian's etcd where it speaks."""
import json
import re
import resource
import socket

from etcd_oracle import EtcdOracle
from http_wire import Wire
from local_cluster import LocalCluster, call, put
from qdtest import Case, main, proves, time_bound, wait_for
from solo_agent import SoloAgent


def stats(endpoint, kind):
    status, body = call(endpoint, "GET", "/v2/stats/" + kind)
    return json.loads(body) if status == 200 else None


def families(text):
    """Each metric's type, by name."""
    return dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.MULTILINE))


def requests(endpoint):
    """What was counted of requests for keys, by its name and labels."""
    text = call(endpoint, "GET", "/metrics")[1]
    counted = re.findall(r"^(etcd_http_\w+_(?:total|count)\{.*\}) (\S+)$", text, re.MULTILINE)
    return {name: float(count) for name, count in counted}


class Statistics(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(3, "127.0.0.101").start()
        cls.oracle = EtcdOracle("127.0.0.106", 3)
        cls.addClassCleanup(cls.oracle.stop)
        cls.oracle.start()
        wait_for(lambda: put(cls.oracle.endpoint(), "/a", "1"), 20, "etcd takes a write")

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def leader(self):
        number = self.cluster.await_leader()
        return number, self.cluster.endpoint(number)

    @proves("E135", "E136", "E137")
    def test_1_the_leader_is_found_and_tells_of_each_follower(self):
        any_node = self.cluster.endpoint(1)
        self.cluster.await_leader()
        wanted = stats(any_node, "self")["leaderInfo"]["leader"]
        members = json.loads(call(any_node, "GET", "/v2/members")[1])["members"]
        address = next(member["clientURLs"][0] for member in members if member["id"] == wanted)
        told = stats(address, "leader")
        self.assertEqual(told["leader"], wanted)
        self.assertEqual(set(told["followers"]), {m["id"] for m in members} - {wanted})
        # Heartbeats go on without any write, and their answers are counted and timed.
        before = min(each["counts"]["success"] for each in told["followers"].values())
        wait_for(lambda: min(each["counts"]["success"] for each in stats(address, "leader")["followers"].values())
                 > before + 3, 10, "answers of each follower")
        for each in stats(address, "leader")["followers"].values():
            latency = each["latency"]
            self.assertLessEqual(latency["minimum"], latency["average"])
            self.assertLessEqual(latency["average"], latency["maximum"])
            self.assertGreater(latency["maximum"], 0)
            with time_bound():
                self.assertLess(latency["minimum"], 1000)
        for member in members:
            if member["id"] != wanted:
                self.assertEqual(call(member["clientURLs"][0], "GET", "/v2/stats/leader"),
                                 (403, '{"message":"not current leader"}'))

    @proves("E19")
    def test_0_the_old_port_answers_the_same(self):
        put(self.leader()[1], "/old", "port")
        for address in self.cluster.addresses:
            wait_for(lambda a=address: call(f"http://{a}:2379", "GET", "/v2/keys/old")[0] == 200, 5, "the key")
            self.assertEqual(call(f"http://{address}:4001", "GET", "/v2/keys/old"),
                             call(f"http://{address}:2379", "GET", "/v2/keys/old"))
            with self.assertRaises(ConnectionRefusedError):  # it needs peer-old-port
                socket.create_connection((address, 7001), timeout=10)

    @proves("E138", "E139")
    def test_2_a_leader_sends_and_a_follower_receives(self):
        number, address = self.leader()
        follower = self.cluster.endpoint(number % 3 + 1)

        def flowing():
            for count in range(20):
                put(address, f"/flow/{count}", "x")
            told = stats(address, "self"), stats(follower, "self")
            return "sendPkgRate" in told[0] and "recvPkgRate" in told[1] and told

        sender, receiver = wait_for(flowing, 20, "rates while writes flow")
        self.assertEqual((sender["state"], receiver["state"]), ("StateLeader", "StateFollower"))
        self.assertGreater(sender["sendBandwidthRate"], sender["sendPkgRate"])
        self.assertGreater(receiver["recvBandwidthRate"], receiver["recvPkgRate"])
        self.assertGreater(receiver["recvAppendRequestCnt"], 0)
        self.assertEqual(receiver["leaderInfo"]["leader"], sender["id"])

    @proves("E140")
    def test_3_a_write_counts_on_every_member_and_a_read_on_its_own(self):
        number, address = self.leader()
        other = self.cluster.endpoint(number % 3 + 1)
        self.assertEqual(list(stats(address, "store")), list(stats(self.oracle.endpoint(), "store")))
        before = [stats(each, "store")["compareAndDeleteFail"] for each in (address, other)]
        put(address, "/counted", "x")
        for _ in range(3):
            self.assertEqual(call(address, "DELETE", "/v2/keys/counted?prevValue=no")[0], 412)
        wait_for(lambda: [stats(each, "store")["compareAndDeleteFail"] for each in (address, other)]
                 == [count + 3 for count in before], 5, "the failures on both")

    @proves("E140")
    def test_3b_what_is_done_counts_once_and_under_its_name(self):
        solo = SoloAgent("127.0.0.110")  # nobody else writes there
        self.addCleanup(solo.stop)
        endpoint = solo.found().endpoint()
        before = stats(endpoint, "store")
        for number in range(3):
            self.assertEqual(call(endpoint, "PUT", f"/v2/keys/counted/{number}?value=x")[0], 201)
        self.assertEqual(call(endpoint, "GET", "/v2/keys/none")[0], 404)
        self.assertEqual(call(endpoint, "PUT", "/v2/keys/counted/0?value=y&prevValue=no")[0], 412)
        self.assertEqual(call(endpoint, "PUT", "/v2/keys/short?value=x&ttl=1&prevExist=false")[0], 201)
        for _ in range(2):
            watch = Wire(solo.address)
            self.addCleanup(watch.close)
            watch.send(b"GET /v2/keys/counted?wait=true HTTP/1.1\r\nHost: etcd\r\n\r\n")
            self.assertEqual(watch.receive_head().status, 200)
        wait_for(lambda: stats(endpoint, "store")["expireCount"] > before["expireCount"], 10, "the end of the short one")
        now = stats(endpoint, "store")
        self.assertEqual({name: now[name] - before[name] for name in now if now[name] != before[name]},
                         {"setsSuccess": 3, "getsFail": 1, "compareAndSwapFail": 1, "createSuccess": 1, "expireCount": 1,
                          "watchers": 2})

    @proves()
    def test_4_metrics_have_the_names_and_types_of_etcd(self):
        for endpoint in (self.cluster.endpoint(1), self.oracle.endpoint()):
            self.assertEqual(call(endpoint, "GET", "/v2/keys/nothing")[0], 404)  # a figure shows itself once it is above 0
        ours, theirs = self.told_with_peers(self.leader()[1]), self.told_with_peers(self.oracle.endpoint())
        self.assertGreater(len(ours), 20)
        self.assertEqual({name: kind for name, kind in ours.items()
                          if theirs.get(name) != kind and not name.startswith("quarterdeck_")}, {})

    @staticmethod
    def told_with_peers(endpoint):
        """What it tells once it has measured the way to the others: etcd does so some seconds after its start."""
        def told():
            return families(call(endpoint, "GET", "/metrics")[1])
        wait_for(lambda: "etcd_network_peer_round_trip_time_seconds" in told(), 20, "the way to the others")
        return told()

    @proves()
    def test_4b_requests_are_counted_by_method_and_outcome_as_by_etcd(self):
        endpoints = (self.cluster.endpoint(1), self.oracle.endpoint())
        before = [requests(each) for each in endpoints]
        for method, path in (("PUT", "?value=1"), ("PUT", "?value=1&prevExist=false"), ("PUT", "?ttl=soon"), ("GET", ""),
                             ("HEAD", ""), ("GET", "?quorum=true"), ("GET", "/no"), ("GET", "?wait=true&waitIndex=1"),
                             ("POST", "?value=1"), ("DELETE", "?prevValue=2"), ("DELETE", "")):
            answers = {call(each, method, f"/v2/keys/measured{path}")[0] for each in endpoints}
            self.assertEqual(len(answers), 1, (method, path))
        ours, theirs = ({name: count - old.get(name, 0) for name, count in requests(each).items()
                         if count > old.get(name, 0)} for each, old in zip(endpoints, before))
        self.assertGreater(len(ours), 12)
        self.assertEqual(ours, theirs)

    @proves()
    def test_5_debug_vars_tell_of_consensus_as_etcd_does(self):
        ours = json.loads(call(self.cluster.endpoint(1), "GET", "/debug/vars")[1])
        theirs = json.loads(call(self.oracle.endpoint(), "GET", "/debug/vars")[1])
        self.assertEqual(set(ours) - set(theirs), set())
        self.assertEqual(set(ours["raft.status"]) - set(theirs["raft.status"]), set())

    @proves()
    def test_6_an_agent_raises_its_limit_of_open_files(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (512, hard))  # what the agent below is given
        try:
            solo = SoloAgent("127.0.0.109")
            self.addCleanup(solo.stop)
            solo.found()
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        given = re.search(r"^process_max_fds (\S+)$", call(solo.endpoint(), "GET", "/metrics")[1], re.MULTILINE)[1]
        self.assertEqual(float(given), hard)


if __name__ == "__main__":
    main()
