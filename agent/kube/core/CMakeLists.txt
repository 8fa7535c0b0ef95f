qd_library(qd_kube_core LINKS qd_kube qd_store qd_control Qt6::Core Qt6::Network)
# At -O2, GCC 12 inlines sleepFor()'s callback here and warns about the unused error of a successful Result.
target_compile_options(qd_kube_core PRIVATE -Wno-maybe-uninitialized)
