qd_program(qd-bench-workers SOURCES main.cpp LINKS qd_workers qd_kube_nodes)
