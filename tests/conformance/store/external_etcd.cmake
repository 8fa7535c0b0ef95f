# An existing etcd v3 cluster as the store.
qd_python_test(conformance_external_store AREA store SCRIPT external_store.py TIMEOUT 300 COST 40 LABEL conformance)
qd_python_test(conformance_external_faults AREA store SCRIPT external_faults.py TIMEOUT 300 COST 80 LABEL conformance FULL)

# Runs the default tier of a suite on Debian's etcd. Further arguments select its tests. Its proofs are not recorded.
function(qd_test_on_etcd area script)
    cmake_path(GET script STEM suite)
    qd_add_test(NAME conformance_${suite}_on_etcd AREA ${area} store TIMEOUT 400 LABEL conformance FULL
        COMMAND env -u QD_PROOFS -u QD_TEST_TIER QD_TEST_STORE=etcd python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
endfunction()

qd_test_on_etcd(cli store/keys_api.py -k ByHttp.test_s)
qd_test_on_etcd(fleet fleet/fleetctl.py)
qd_test_on_etcd(fleet fleet/fleet_runs.py)
qd_test_on_etcd(pods kube/kube_pods.py)
qd_test_on_etcd(pods kube/kube_workloads.py)
qd_test_on_etcd(pods kube/kube_state.py)
qd_test_on_etcd(pods kube/kube_extension.py)
qd_test_on_etcd(containers network/overlay_network.py)
qd_test_on_etcd(operations operations/automations.py)
qd_test_on_etcd(update update/reboot_lock.py)
qd_test_on_etcd(update update/update_reboots.py Reboots)
qd_test_on_etcd(update update/update_rollout.py)
