# The first run downloads a Debian root from the machine's apt sources.
qd_python_test(packaging_install SCRIPT install.py TIMEOUT 600 COST 200 LABEL conformance AREA packaging FULL HOST_NETWORK)
