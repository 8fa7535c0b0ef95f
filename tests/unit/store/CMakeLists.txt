qd_test(tst_tree SOURCES tst_tree.cpp LINKS qd_store)
qd_test(tst_mirror SOURCES tst_mirror.cpp LINKS qd_store qd_replica)
