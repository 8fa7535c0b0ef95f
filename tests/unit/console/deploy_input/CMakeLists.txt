qd_test(tst_deploy_input AREA pods console SOURCES tst_deploy_input.cpp LINKS qd_app_sources)
qd_test(tst_definition AREA pods console SOURCES tst_definition.cpp LINKS qd_app_sources)
qd_test(tst_upload_history AREA pods console SOURCES tst_upload_history.cpp LINKS qd_uploads)
qd_test(tst_deployment AREA pods console SOURCES tst_deployment.cpp LINKS qd_app_orders)
