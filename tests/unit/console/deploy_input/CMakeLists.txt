qd_test(tst_deploy_input AREA pods console SOURCES tst_deploy_input.cpp LINKS qd_deploy)
