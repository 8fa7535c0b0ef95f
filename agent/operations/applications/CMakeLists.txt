qd_library(qd_image_checks LINKS qd_operations qd_images qd_kube_kubelet)
qd_feature(image_checks.h applications::start)
