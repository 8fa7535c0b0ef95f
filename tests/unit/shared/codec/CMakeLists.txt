qd_test(tst_codec SOURCES tst_codec.cpp LINKS qd_codec qd_model)
