qd_python_test(conformance_kube_services SCRIPT kube_services.py TIMEOUT 600 LABEL conformance AREA pods)
# The first run downloads Redis from the machine's apt sources. The cluster then runs in a private network.
qd_python_test(conformance_kube_guestbook SCRIPT kube_guestbook.py TIMEOUT 600 LABEL conformance AREA pods FULL HOST_NETWORK)
qd_python_test(conformance_visitors SCRIPT visitors.py TIMEOUT 600 LABEL conformance AREA pods FULL)
