qd_test(tst_deploy_input AREA pods console SOURCES tst_deploy_input.cpp LINKS qd_deploy)
qd_test(tst_deployment AREA pods console SOURCES tst_deployment.cpp LINKS qd_deploy)
