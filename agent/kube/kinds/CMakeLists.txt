qd_library(qd_kube_kinds LINKS qd_kube_core qd_kube_schema qd_kube_admission qd_security)
# A kind registers itself, so nothing may refer to its file.
target_link_options(qd_kube_kinds INTERFACE "LINKER:--whole-archive,$<TARGET_FILE:qd_kube_kinds>,--no-whole-archive")
