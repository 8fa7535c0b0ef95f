# SPDX-License-Identifier: GPL-3.0-or-later
"""The declared control methods, called through their script bindings on a real node."""
import tempfile

from local_cluster import LocalCluster
from qdtest import Case, main, proves


class ControlApi(Case):
    @classmethod
    def setUpClass(cls):
        cls.cluster = LocalCluster(1, "127.0.0.81").start()

    @classmethod
    def tearDownClass(cls):
        cls.cluster.stop()

    def run_script(self, text):
        with tempfile.NamedTemporaryFile("w", suffix=".js") as script:
            script.write(text)
            script.flush()
            return self.cluster.ctl("run", script.name).stdout.splitlines()

    @proves()
    def test_calls_and_streams_are_bound(self):
        printed = self.run_script("""
            const written = cluster.api.store.set({key: "/bound", value: "1", ttl: 600});
            print(written.action, cluster.api.store.get({key: "/bound"}).entry.value, typeof cluster.api.member);
            const watch = cluster.api.store.watch({key: "/bound", after: written.index}, function (event) {
                print(event.action);
                watch.stop();
            });
            cluster.api.store.delete({key: "/bound"});""")
        self.assertEqual(printed, ["set 1 undefined", "delete"])

    @proves()
    def test_a_wrong_type_is_refused_and_nothing_is_written(self):
        printed = self.run_script("""
            try {
                cluster.store.set("/typed", "1", {ttl: "60"});
            } catch (error) {
                print(error.code, error.message);
            }
            print(cluster.store.ls("/").filter(function (entry) { return entry.key === "/typed"; }).length);""")
        self.assertEqual(len(printed), 2)
        self.assertRegex(printed[0], '^bad_input .*"ttl" must be an integer, not a string')
        self.assertEqual(printed[1], "0")


if __name__ == "__main__":
    main()
