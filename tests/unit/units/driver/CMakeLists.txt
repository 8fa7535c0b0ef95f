qd_test(tst_units_driver SOURCES tst_units_driver.cpp LINKS qd_units_driver)
qd_test(tst_unit_folders SOURCES tst_unit_folders.cpp LINKS qd_units_driver)
qd_test(tst_conditions_oracle HOST_CGROUPS SOURCES tst_conditions_oracle.cpp LINKS qd_units_driver)
qd_test(tst_memory_shortage SOURCES tst_memory_shortage.cpp LINKS qd_units_driver)
qd_test(tst_path_watch SOURCES tst_path_watch.cpp LINKS qd_units_driver)
qd_test(tst_mount_plan SOURCES tst_mount_plan.cpp LINKS qd_units_driver)
qd_test(tst_descriptor_store SOURCES tst_descriptor_store.cpp LINKS qd_units_driver)
# The same engine for somebody who is not root.
qd_add_test(NAME tst_units_driver_as_user COMMAND ${CMAKE_BINARY_DIR}/tests/tst_units_driver --as-user)
