qd_test(tst_peer SOURCES tst_peer.cpp LINKS qd_peer)
