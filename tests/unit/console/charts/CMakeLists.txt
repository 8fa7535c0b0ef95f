qd_test(tst_table_rows SOURCES tst_table_rows.cpp LINKS qd_charts Qt6::Quick Qt6::Gui)
qd_test(tst_sheet_row SOURCES tst_sheet_row.cpp LINKS qd_charts Qt6::Quick Qt6::Gui)
qd_test(tst_graph_chart SOURCES tst_graph_chart.cpp LINKS qd_charts Qt6::Quick Qt6::Gui)
