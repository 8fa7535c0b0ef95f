# Programs that measure; `./qd bench` runs them.

# A short run: both sides come up, each kind of request is answered without an error. It judges no speed.
qd_python_test(bench_store SCRIPT store/bench.py
    ARGS --seconds 1 --rounds 1 --connections 1,64 --keys 2000 --watchers 100,1000 --failovers 1 --etcd etcd
    TIMEOUT 300 LABEL bench AREA store)
qd_python_test(bench_units SCRIPT units/bench.py
    ARGS --alone --starts 3 --programs 20 --units 50 --lines 2000 --rate 20000 --services 5 TIMEOUT 120 LABEL bench
    AREA units)
qd_python_test(bench_cluster SCRIPT cluster/bench.py ARGS --units 30 --seconds 2 TIMEOUT 180 LABEL bench AREA fleet)
qd_python_test(bench_containers SCRIPT containers/bench.py ARGS --starts 2 --seconds 1 --rounds 1 TIMEOUT 300 LABEL bench
    AREA containers)
qd_python_test(bench_pods SCRIPT pods/bench.py ARGS --pods 40 --growth 20 --starts 2 --running 2
    TIMEOUT 300 LABEL bench AREA pods)
qd_python_test(bench_pod_churn SCRIPT pods/churn.py ARGS --seconds 60 TIMEOUT 400 LABEL bench AREA pods)
qd_python_test(bench_soak SCRIPT soak/bench.py ARGS --seconds 60 TIMEOUT 900 LABEL bench AREA pods)
qd_python_test(soak_verdict SCRIPT soak/test_verdict.py TIMEOUT 60 AREA base)
qd_python_test(bench_disk SCRIPT cluster/disk.py ARGS --settle 1 --seconds 2 TIMEOUT 180 LABEL bench AREA store)
qd_python_test(bench_scale_pods SCRIPT scale/bench.py ARGS --pods --workers 10 --units 2 TIMEOUT 180 LABEL bench AREA pods)
qd_python_test(bench_scale SCRIPT scale/bench.py ARGS --workers 10 --units 2 --seconds 1 --presence-ttl 5 TIMEOUT 180
    LABEL bench AREA fleet)
set_property(TEST bench_store bench_units bench_cluster bench_containers bench_pods bench_disk bench_scale_pods bench_scale
    APPEND PROPERTY ENVIRONMENT QD_BENCH_SHORT_RUN=1)
qd_python_test(bench_verdict SCRIPT test_report.py TIMEOUT 60 AREA base)
