qd_test(tst_node_units SOURCES tst_node_units.cpp LINKS qd_nodeunits qd_units_bus)
qd_test(tst_unit_use SOURCES tst_unit_use.cpp LINKS qd_nodeunits)
qd_test(tst_unit_texts SOURCES tst_unit_texts.cpp LINKS qd_nodeunits)
