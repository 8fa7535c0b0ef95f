foreach(name kube_controllers kube_controller_faults kube_kinds kube_job_policies kube_autoscaling)
    qd_test(tst_${name} SOURCES model_cluster.cpp model_cluster.h tst_${name}.cpp
        LINKS qd_kube_controllers qd_kube_registry qd_kube_server_engine TIMEOUT 240)
endforeach()
