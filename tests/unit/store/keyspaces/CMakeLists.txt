qd_test(tst_tree SOURCES tst_tree.cpp LINKS qd_store)
qd_test(tst_mirror SOURCES tst_mirror.cpp LINKS qd_store qd_replica)
qd_test(tst_kv_keyspace SOURCES tst_kv_keyspace.cpp LINKS qd_kv qd_store)
qd_test(tst_store_client SOURCES tst_store_client.cpp LINKS qd_store qd_replica qd_rpc)
