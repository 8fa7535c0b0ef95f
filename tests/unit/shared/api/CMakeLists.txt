qd_test(tst_api SOURCES tst_api.cpp LINKS qd_api)
qd_add_test(NAME generated_files COMMAND qd-generate --check ${CMAKE_SOURCE_DIR} LABEL tidy)
