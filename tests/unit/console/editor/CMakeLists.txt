qd_test(tst_log_styles SOURCES tst_log_styles.cpp LINKS qd_models)
qd_test(tst_manifest_editing AREA pods console SOURCES tst_manifest_editing.cpp LINKS qd_models)
qd_test(tst_remote_files SOURCES tst_remote_files.cpp LINKS qd_container_files)
