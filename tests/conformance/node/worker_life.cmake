# Workers: joining, authorization, role changes, and the reference architectures.
qd_python_test(conformance_worker_life AREA store SCRIPT worker_life.py TIMEOUT 400 COST 30 LABEL conformance)
qd_python_test(conformance_architectures AREA cloudconfig SCRIPT architectures.py TIMEOUT 600 COST 60 LABEL conformance FULL)
