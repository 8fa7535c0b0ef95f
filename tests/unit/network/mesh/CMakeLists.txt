qd_test(tst_mesh AREA containers SOURCES tst_mesh.cpp LINKS qd_mesh)
