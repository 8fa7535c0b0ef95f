qd_library(qd_policy
    LINKS qd_base qd_model qd_control qd_http qd_containers qd_nativeruntime qd_network qd_kube_core qd_kube_admission
          qd_kube_schema qd_kube_proxy)
# At -O2, GCC 12 inlines sleepFor()'s callback and warns about the unused error of a successful Result.
target_compile_options(qd_policy PRIVATE $<$<CONFIG:Release>:-Wno-maybe-uninitialized>)
