qd_program(qd-deploy-driver SOURCES ${CMAKE_CURRENT_LIST_DIR}/deploy_driver.cpp LINKS qd_app_orders)
qd_python_test(conformance_deployments SCRIPT deployments.py TIMEOUT 1200 COST 300 LABEL conformance AREA pods operations FULL)
